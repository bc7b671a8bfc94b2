package io.millrace.proxy.feature.importer.nginx;

import org.jspecify.annotations.NullMarked;

/** The contents of server blocks like those that PHP applications recommend. They need an upstream {@code php}. */
@NullMarked
final class PhpSites {

    static final String WORDPRESS = """
            index index.php;
            location = /favicon.ico { access_log off; log_not_found off; }
            location = /robots.txt { allow all; access_log off; }
            location ~ /\\. { deny all; }
            location ~* /(?:uploads|files)/.*\\.php$ { deny all; }
            location / { try_files $uri $uri/ /index.php?$args; }
            location ~ \\.php$ { include fastcgi.conf; fastcgi_intercept_errors on; fastcgi_pass php; }
            location ~* \\.(css|js|png|jpg)$ { expires max; log_not_found off; }
            """;

    static final String LARAVEL = """
            add_header X-Frame-Options SAMEORIGIN;
            add_header X-Content-Type-Options nosniff;
            index index.php;
            charset utf-8;
            error_page 404 /index.php;
            location / { try_files $uri $uri/ /index.php?$query_string; }
            location = /favicon.ico { access_log off; log_not_found off; }
            location ~ ^/index\\.php(/|$) {
                fastcgi_pass php;
                fastcgi_param SCRIPT_FILENAME $realpath_root$fastcgi_script_name;
                include fastcgi_params;
                fastcgi_hide_header X-Powered-By;
            }
            location ~ /\\.(?!well-known).* { deny all; }
            """;

    static final String SYMFONY = """
            location / { try_files $uri /index.php$is_args$args; }
            location ~ ^/index\\.php(/|$) {
                internal;
                fastcgi_pass php;
                fastcgi_split_path_info ^(.+\\.php)(/.*)$;
                include fastcgi_params;
                fastcgi_param APP_ENV prod;
                fastcgi_param SCRIPT_FILENAME $realpath_root$fastcgi_script_name;
                fastcgi_param DOCUMENT_ROOT $realpath_root;
            }
            location ~ \\.php$ { return 404; }
            """;

    static final String DOKUWIKI = """
            index doku.php;
            client_max_body_size 4M;
            location ~ /(conf/|bin/|inc/|vendor/|install.php) { deny all; }
            location ~ ^/data/ { internal; }
            location ~ ^/lib.*\\.(js|css|png|jpg)$ { expires 365d; }
            location / { try_files $uri $uri/ @wiki; }
            location @wiki {
                rewrite ^/_media/(.*) /lib/exe/fetch.php?media=$1 last;
                rewrite ^/_export/([^/]+)/(.*) /doku.php?do=export_$1&id=$2 last;
                rewrite ^/(.*) /doku.php?id=$1&$args last;
            }
            location ~ \\.php$ {
                try_files $uri $uri/ /doku.php;
                include fastcgi_params;
                fastcgi_param SCRIPT_FILENAME $document_root$fastcgi_script_name;
                fastcgi_param REDIRECT_STATUS 200;
                fastcgi_pass php;
            }
            """;

    /** Debian's default site, with its PHP block. */
    static final String DEBIAN = """
            index index.php index.html;
            location / { try_files $uri $uri/ =404; }
            location ~ \\.php$ { include snippets/fastcgi-php.conf; fastcgi_pass php; }
            location ~ /\\.ht { deny all; }
            """;

    private PhpSites() {}
}
