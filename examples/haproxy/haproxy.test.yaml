# disco-template test haproxy.test.yaml
template: { source: haproxy.ctmpl, check: "haproxy -c -q -f {{.Src}}" }
data:
  catalog.services: [{ Name: consul }, { Name: api, Tags: [metrics] }, { Name: web }, { Name: "bad name" }]
  haproxy.servers(api_backend=api): "\tserver api-1 10.0.0.1:8001 weight 1\n\tserver api:2 10.0.0.2:8002 weight 5"
  haproxy.servers(web_backend=web): "\tserver web-1 10.0.0.1:9001 weight 1"
  haproxy.servers(bad_name_backend=bad name): "\tserver odd [fd00::1]:80 weight 1"
cases:
  - { name: two services, expect: expected.cfg, check: true }
  - name: no instances
    data: { "haproxy.servers(api_backend=api)": "", "haproxy.servers(web_backend=web)": "" }
    contains: [backend api_backend]
    check: true
