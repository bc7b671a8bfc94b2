package io.millrace.proxy.feature.kubernetes.ingress;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** The {@code Content-Type} that nginx gives the text of a {@code return}, by the extension of the request's path. */
@NullMarked
final class ContentTypes {

    /** nginx's own types, some of which differ from those of Millrace's static files. */
    private static final Map<String, String> BY_EXTENSION = Annotations.words("""
            3gpp,3gp=video/3gpp 7z=application/x-7z-compressed asx,asf=video/x-ms-asf atom=application/atom+xml
            avi=video/x-msvideo avif=image/avif bin,exe,dll,deb,dmg,iso,img,msi,msp,msm=application/octet-stream
            bmp=image/x-ms-bmp cco=application/x-cocoa css=text/css der,pem,crt=application/x-x509-ca-cert
            doc=application/msword docx=application/vnd.openxmlformats-officedocument.wordprocessingml.document
            eot=application/vnd.ms-fontobject flv=video/x-flv gif=image/gif hqx=application/mac-binhex40
            htc=text/x-component html,htm,shtml=text/html ico=image/x-icon jad=text/vnd.sun.j2me.app-descriptor
            jar,war,ear=application/java-archive jardiff=application/x-java-archive-diff jng=image/x-jng
            jnlp=application/x-java-jnlp-file jpeg,jpg=image/jpeg js=application/javascript json=application/json
            kml=application/vnd.google-earth.kml+xml kmz=application/vnd.google-earth.kmz
            m3u8=application/vnd.apple.mpegurl m4a=audio/x-m4a m4v=video/x-m4v mid,midi,kar=audio/midi mml=text/mathml
            mng=video/x-mng mov=video/quicktime mp3=audio/mpeg mp4=video/mp4 mpeg,mpg=video/mpeg
            odg=application/vnd.oasis.opendocument.graphics odp=application/vnd.oasis.opendocument.presentation
            ods=application/vnd.oasis.opendocument.spreadsheet odt=application/vnd.oasis.opendocument.text ogg=audio/ogg
            pdf=application/pdf pl,pm=application/x-perl png=image/png ppt=application/vnd.ms-powerpoint
            pptx=application/vnd.openxmlformats-officedocument.presentationml.presentation prc,pdb=application/x-pilot
            ps,eps,ai=application/postscript ra=audio/x-realaudio rar=application/x-rar-compressed
            rpm=application/x-redhat-package-manager rss=application/rss+xml rtf=application/rtf
            run=application/x-makeself sea=application/x-sea sit=application/x-stuffit svg,svgz=image/svg+xml
            swf=application/x-shockwave-flash tcl,tk=application/x-tcl tif,tiff=image/tiff ts=video/mp2t txt=text/plain
            wasm=application/wasm wbmp=image/vnd.wap.wbmp webm=video/webm webp=image/webp wml=text/vnd.wap.wml
            wmlc=application/vnd.wap.wmlc wmv=video/x-ms-wmv woff2=font/woff2 woff=font/woff xhtml=application/xhtml+xml
            xls=application/vnd.ms-excel xlsx=application/vnd.openxmlformats-officedocument.spreadsheetml.sheet
            xml=text/xml xpi=application/x-xpinstall xspf=application/xspf+xml zip=application/zip
            """).stream()
            .map(word -> word.split("=", 2))
            .flatMap(pair -> Stream.of(pair[0].split(",", -1)).map(extension -> Map.entry(extension, pair[1])))
            .collect(Collectors.toUnmodifiableMap(Map.Entry::getKey, Map.Entry::getValue));

    /** A word after a dot, or the alternatives in a group after one. */
    private static final Pattern EXTENSIONS = Pattern.compile("[.]]?(?:\\((?:\\?:)?([\\w|?]+)|(\\w+\\??))");

    private ContentTypes() {}

    static String ofPath(String path, String fallback) {
        String extension = path.matches("(?s).*[^/]\\.\\w+") ? path.substring(path.lastIndexOf('.') + 1) : "";
        return BY_EXTENSION.getOrDefault(extension.toLowerCase(Locale.ROOT), fallback);
    }

    /** The known extensions in paths and expressions. Each needs a route, so the others get the default type. */
    static List<String> namedIn(String text) {
        return EXTENSIONS
                .matcher(text.toLowerCase(Locale.ROOT))
                .results()
                .flatMap(found ->
                        Stream.of(found.group(found.group(1) == null ? 2 : 1).split("\\|", -1)))
                .flatMap(word -> Stream.of(word.replace("?", ""), word.replaceAll(".\\?", "")))
                .filter(BY_EXTENSION::containsKey)
                .distinct()
                .toList();
    }

    /** An expression for the paths with this extension. */
    static String regex(String extension) {
        return "(?i)[^/]\\." + extension + "$";
    }
}
