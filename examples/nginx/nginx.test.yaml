# disco-template test nginx.test.yaml
template: { source: nginx.ctmpl, check: "nginx -t -q -c {{.Src}}" }
environment: { NGINX_PID: /tmp/disco-example-nginx.pid }
data:
  catalog.services: [{ Name: consul }, { Name: api, Tags: [metrics] }, { Name: web }, { Name: "bad name" }]
  health.service(api|passing,warning):
    - { ID: api-1, Name: api, Node: n1, Address: 10.0.0.1, Port: 8001, Tags: [metrics], Weights: { Passing: 1, Warning: 1 } }
    - { ID: "api:2", Name: api, Node: n2, Address: 10.0.0.2, Port: 8002, Weights: { Passing: 5, Warning: 1 } }
  health.service(web|passing,warning):
    - { ID: web-1, Name: web, Node: n1, Address: 10.0.0.1, Port: 9001, Status: warning, Weights: { Passing: 5, Warning: 2 } }
    - { ID: web-2, Name: web, Node: n2, Address: 10.0.0.2, Port: 9002, Status: warning, Weights: { Passing: 5, Warning: 0 } }
  health.service("bad name"|passing,warning):
    - { ID: "odd 1", Name: "bad name", Node: n1, Address: "fd00::1", Port: 80 }
    - { ID: odd2, Name: "bad name", Node: n1, Address: "10.0.0.1 10.0.0.2", Port: 80 }
    - { ID: odd3, Name: "bad name", Node: n1, Address: 10.0.0.3, Port: 99999 }
cases:
  - { name: two services, expect: expected.conf, check: true }
  - name: a service without healthy instances gets a placeholder, because nginx refuses an empty upstream
    data: { "health.service(api|passing,warning)": [], "health.service(web|passing,warning)": [] }
    contains: ["server 127.0.0.1:1 down;"]
    check: true
