# disco-template test plain.test.yaml
template: { source: plain.ctmpl, check: "haproxy -c -q -f {{.Src}}" }
data:
  catalog.services: [{ Name: consul }, { Name: api, Tags: [metrics] }, { Name: web }, { Name: "bad name" }]
  health.service(api|passing):
    - { ID: api-1, Name: api, Node: n1, Address: 10.0.0.1, Port: 8001, Tags: [metrics], Weights: { Passing: 1, Warning: 1 } }
    - { ID: "api:2", Name: api, Node: n2, Address: 10.0.0.2, Port: 8002, Weights: { Passing: 5, Warning: 1 } }
  health.service(web|passing): [{ ID: web-1, Name: web, Node: n1, Address: 10.0.0.1, Port: 9001, Weights: { Passing: 1, Warning: 1 } }]
  health.service("bad name"|passing):
    - { ID: "odd 1", Name: "bad name", Node: n1, Address: "fd00::1", Port: 80 }
    - { ID: odd2, Name: "bad name", Node: n1, Address: "10.0.0.1 10.0.0.2", Port: 80 }
    - { ID: odd3, Name: "bad name", Node: n1, Address: 10.0.0.3, Port: 99999 }
cases:
  - { name: two services, expect: plain.expected.cfg, check: true }
  - name: no instances
    data: { "health.service(api|passing)": [], "health.service(web|passing)": [] }
    contains: [backend api_backend]
    check: true
