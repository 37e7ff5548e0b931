#!/bin/bash
# Nomad registers services and renders templates with workload identities, under access control. The last line is `N
# passed, N failed`.
source test/peers/lib.sh
export CONSUL_HTTP_TOKEN=5e0f7d2a-0000-4000-8000-000000000001
start_agent -hcl="acl { enabled = true, default_policy = \"deny\", tokens { initial_management = \"$CONSUL_HTTP_TOKEN\", agent = \"$CONSUL_HTTP_TOKEN\" } }"
count=20

cat >nomad.hcl <<END
data_dir             = "$work/nomad-data"
disable_update_check = true
client {
  cpu_total_compute = 10000
  options = {
    "fingerprint.denylist" = "env_aws,env_azure,env_digitalocean,env_gce"
    "driver.allowlist"     = "raw_exec"
  }
}
consul {
  service_identity {
    aud = ["consul.io"]
    ttl = "1h"
  }
  task_identity {
    aud = ["consul.io"]
    ttl = "1h"
  }
}
END
cat >job.hcl <<END
job "web" {
  group "web" {
    count = $count
    reschedule {
      attempts  = 0
      unlimited = false
    }
    network {
      port "http" {}
    }
    service {
      name = "web"
      port = "http"
      tags = ["job"]
    }
    task "web" {
      driver = "raw_exec"
      config {
        command = "/bin/sleep"
        args    = ["600"]
      }
      consul {}
      template {
        data        = "{{ key \\"greeting\\" }}"
        destination = "local/greeting"
        change_mode = "noop"
      }
      resources {
        cpu    = 10
        memory = 16
      }
      logs {
        disabled = true
      }
    }
  }
}
END
# As root, Nomad would change the control groups of this machine. Another user may not be able to reach the folder of
# the tools.
cp -L "$(command -v nomad)" nomad
setpriv --reuid=nobody --regid=nogroup --clear-groups ./nomad agent -dev -log-level=info -config=nomad.hcl >nomad.log 2>&1 &

running() { curl -fsS 127.0.0.1:4646/v1/job/web/allocations | jq '[.[] | select(.ClientStatus == "running")] | length'; }
registered() { healthy web job | wc -w; }
rendered() { grep -lx "$1" nomad-data/alloc/*/web/local/greeting | wc -l; }
logins() { api acl/tokens | jq '[.[] | select(.AuthMethod)] | length'; }

check "Nomad registers itself" within prints 4646 healthy nomad http
check "nomad setup consul creates the auth method" nomad setup consul -y -jwks-url http://127.0.0.1:4646/.well-known/jwks.json
disco kv put greeting hello >/dev/null
check "a job is accepted" within nomad job run -detach job.hcl
check "all allocations log in and run" within prints $count running
check "their services are registered" within prints $count registered
check "their templates are rendered" within prints $count rendered hello
disco kv put greeting again >/dev/null
check "the templates follow a change" within prints $count rendered again
nomad job stop -detach web >/dev/null
check "the services of a stopped job are removed" within prints 0 registered
check "its tokens are removed" within prints 0 logins
finish
