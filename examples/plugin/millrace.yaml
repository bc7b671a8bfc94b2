# Run "mvn package" first, and start Millrace in this directory.
plugins: [ target/tenant.jar ]
listeners:
  - name: web
    bind: "127.0.0.1:8080"
    protocol: http
    pool: shop
    filters: [ { name: tenant, settings: { header: X-Tenant } } ]
pools:
  - name: shop
    discovery: { plugin: { name: inventory, settings: { service: shop } } }
