package io.millrace.proxy.config.value;

import java.util.Locale;
import org.jspecify.annotations.NullMarked;

/** The {@code Content-Type} of a static file or an error page, by its extension. Text is taken to be UTF-8. */
@NullMarked
public final class MediaTypes {

    private MediaTypes() {}

    public static String of(String fileName) {
        int dot = fileName.lastIndexOf('.');
        String type = ofExtension(dot < 0 ? "" : fileName.substring(dot + 1).toLowerCase(Locale.ROOT));
        return type.startsWith("text/") ? type + "; charset=utf-8" : type;
    }

    private static String ofExtension(String extension) {
        return switch (extension) {
            case "html", "htm", "shtml" -> "text/html";
            case "css", "csv" -> "text/" + extension;
            case "js", "mjs", "cjs" -> "text/javascript";
            case "txt", "log" -> "text/plain";
            case "tsv" -> "text/tab-separated-values";
            case "vcf" -> "text/vcard";
            case "md", "markdown" -> "text/markdown";
            case "ics" -> "text/calendar";
            case "vtt" -> "text/vtt";
            case "json", "map" -> "application/json";
            case "jsonld" -> "application/ld+json";
            case "geojson" -> "application/geo+json";
            case "ndjson", "jsonl" -> "application/x-ndjson";
            case "xsl", "xslt" -> "application/xslt+xml";
            case "xsd" -> "application/xml";
            case "kml" -> "application/vnd.google-earth.kml+xml";
            case "kmz" -> "application/vnd.google-earth.kmz";
            case "gpx" -> "application/gpx+xml";
            case "epub" -> "application/epub+zip";
            case "ps", "eps" -> "application/postscript";
            case "doc" -> "application/msword";
            case "xls" -> "application/vnd.ms-excel";
            case "ppt" -> "application/vnd.ms-powerpoint";
            case "docx" -> "application/vnd.openxmlformats-officedocument.wordprocessingml.document";
            case "xlsx" -> "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet";
            case "pptx" -> "application/vnd.openxmlformats-officedocument.presentationml.presentation";
            case "odt" -> "application/vnd.oasis.opendocument.text";
            case "ods" -> "application/vnd.oasis.opendocument.spreadsheet";
            case "odp" -> "application/vnd.oasis.opendocument.presentation";
            case "odg" -> "application/vnd.oasis.opendocument.graphics";
            case "jar", "war" -> "application/java-archive";
            case "apk" -> "application/vnd.android.package-archive";
            case "deb" -> "application/vnd.debian.binary-package";
            case "rpm" -> "application/x-rpm";
            case "dmg" -> "application/x-apple-diskimage";
            case "7z" -> "application/x-7z-compressed";
            case "rar" -> "application/vnd.rar";
            case "bz2" -> "application/x-bzip2";
            case "crt", "der", "pem" -> "application/x-x509-ca-cert";
            case "cer" -> "application/pkix-cert";
            case "crl" -> "application/pkix-crl";
            case "srt" -> "application/x-subrip";
            case "eot" -> "application/vnd.ms-fontobject";
            case "webmanifest" -> "application/manifest+json";
            case "xml", "pdf", "wasm", "zip", "toml", "rtf", "sql" -> "application/" + extension;
            case "xhtml", "atom", "rss" -> "application/" + extension + "+xml";
            case "yaml", "yml" -> "application/yaml";
            case "gz", "tgz" -> "application/gzip";
            case "zst" -> "application/zstd";
            case "tar", "xz" -> "application/x-" + extension;
            case "m3u8" -> "application/vnd.apple.mpegurl";
            case "mpd" -> "application/dash+xml";
            case "png", "gif", "webp", "avif", "apng", "bmp", "jxl", "heic", "heif" -> "image/" + extension;
            case "jpg", "jpeg", "jfif" -> "image/jpeg";
            case "tif", "tiff" -> "image/tiff";
            case "svg" -> "image/svg+xml";
            case "ico" -> "image/x-icon";
            case "woff", "woff2", "ttf", "otf" -> "font/" + extension;
            case "ttc" -> "font/collection";
            case "gltf" -> "model/gltf+json";
            case "glb" -> "model/gltf-binary";
            case "usdz" -> "model/vnd.usdz+zip";
            case "mid", "midi" -> "audio/midi";
            case "weba" -> "audio/webm";
            case "mp3" -> "audio/mpeg";
            case "m4a" -> "audio/mp4";
            case "ogg", "oga", "opus" -> "audio/ogg";
            case "wav", "flac", "aac" -> "audio/" + extension;
            case "mp4", "webm" -> "video/" + extension;
            case "m4v" -> "video/mp4";
            case "m4s" -> "video/iso.segment";
            case "mpg", "mpeg" -> "video/mpeg";
            case "ogv" -> "video/ogg";
            case "mkv" -> "video/x-matroska";
            case "avi" -> "video/x-msvideo";
            case "wmv" -> "video/x-ms-wmv";
            case "flv" -> "video/x-flv";
            case "3gp" -> "video/3gpp";
            case "mov" -> "video/quicktime";
            case "ts" -> "video/mp2t";
            default -> "application/octet-stream";
        };
    }
}
