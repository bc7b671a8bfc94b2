# The configuration of millrace.service. Apply changes with: sudo millrace ctl reload
# To put a site behind it, see docs/tasks/SITE.md in /usr/share/doc/millrace or in the tarball.

# The admin API and console on 127.0.0.1:9900, used by "millrace ctl" and "millrace top".
# Every local user can read it. Changes need sudo, or a token-file for other users and their browsers.
admin: {}

listeners:
  - name: web
    bind: 127.0.0.1:8080   # ":80" accepts clients from other hosts
    protocol: http
    pool: app
    access-log: { to: /var/log/millrace/access.log }

pools:
  - name: app
    health-check: { type: tcp }
    endpoints:
      - 127.0.0.1:3000
