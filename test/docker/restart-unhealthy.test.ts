import { afterAll, afterEach, beforeAll, it } from "vitest";
import { expectScript, readBlocks } from "../documents/pages.ts";
import { succeed } from "../support/programs.ts";
import { edgeMachine } from "./edge-machine.ts";
import { adapt, prelude } from "./guide.ts";

// Follows docs/recipes/restart-unhealthy.md. The tests run the cron line themselves, instead of waiting for cron.

const timeout = 300_000;
const edge = edgeMachine();
const block = (language: string, heading: string) =>
	adapt(readBlocks("docs/recipes/restart-unhealthy.md", language, heading).join(""));

const server = "echo serving >/tmp/health; exec httpd -f -p 5000 -h /tmp";
const override = {
	web: {
		image: "busybox:static",
		command: ["sh", "-c", server],
		stop_signal: "SIGKILL",
		labels: { SERVICE_5000_CHECK_INTERVAL: "1s", SERVICE_5000_CHECK_TIMEOUT: "2s" },
		deploy: { update_config: { monitor: "1s" } },
	},
	// A deployment of this service holds the lock until it is stopped.
	slow: {
		image: "busybox:static",
		command: ["sleep", "600"],
		stop_signal: "SIGKILL",
		profiles: ["slow"],
		healthcheck: { test: "false", start_period: "10m" },
	},
};

const files = {
	"compose.yaml": block("yaml", "Add a health check and a label"),
	"compose.override.yaml": JSON.stringify({ services: override }),
	"bin/cron-line": `#!/bin/sh\n${block("text", "Install the script").replace("* * * * * ", "")}`,
	"bin/logger": "#!/bin/sh\nexec tee last.log\n",
};

const functions = `
api() { curl -fsS -H "X-Consul-Token: $(jq -r .token ~/.config/disco/profile.json)" "\${@:2}" "http://127.0.0.1:8500/v1/$1"; }
node=$(api agent/self | jq -r .Config.NodeName)
check_is() { test "$(api agent/checks | jq -r --arg id "$1" '.[$id].Status')" = "$2"; }
started() { docker inspect -f '{{.State.StartedAt}}' "$1"; }

# These two run the cron line once, with the variables that follow the container's name.
run() { env FAILURES=1 START_SECONDS=0 "$@" cron-line; }
leaves() { before=$(started $1); run "\${@:2}"; test "$(started $1)" = "$before"; }
restarts() { before=$(started $1); run "\${@:2}"; test "$(started $1)" != "$before"; }

web=service:$node:shop-web-1:5000
hang() {
	soon check_is $web passing
	${block("bash", "Test it with a hung container")}
	soon check_is $web critical
}
`;

function follow(script: string): Promise<void> {
	const setUp = `${prelude}\ndisco login -docker\n${block("bash", "Install the script")}${functions}`;
	return expectScript(setUp + script, { files, sharesNetwork: true, timeoutMs: timeout - 10_000 });
}

beforeAll(() => edge.start(), 120_000);
afterEach(async () => {
	await succeed("sh", ["-c", "docker ps -aq -f ancestor=busybox:static | xargs -r docker rm -f"]);
	await succeed("docker", ["compose", "-p", "shop", "down"]);
	await edge.disco("acl", "policy", "delete", "-name", "restart-unhealthy");
}, 120_000);
afterAll(() => edge.remove());

it("restarts a hung container after three runs in a row, and three times a day", { timeout }, () => {
	const logLine = block("text", "Test it with a hung container").trim().replace("m1", "$node");

	// An empty variable has its default.
	return follow(`
${block("bash", "Add a health check and a label")}
soon check_is $web passing
leaves shop-web-1
test ! -s last.log

hang
leaves shop-web-1 START_SECONDS=
for _ in 1 2; do leaves shop-web-1 FAILURES=; done
leaves shop-web-1 FAILURES= AGENT=http://127.0.0.1:1
grep 'does not respond' last.log
for _ in 1 2; do leaves shop-web-1 FAILURES=; done
restarts shop-web-1 FAILURES=
grep -Fx "${logLine}" last.log
shows serving curl -sk -m 5 --resolve shop.test:443:127.0.0.1 https://shop.test/health

for _ in 2 3; do hang; restarts shop-web-1; done
hang
leaves shop-web-1
grep 'limit of 3 restarts' last.log
leaves shop-web-1 RESTARTS=many
grep 'whole numbers' last.log

sed -i "1s/^[0-9]*/$(date -d '25 hours ago' +%s)/" ~/.local/state/restart-unhealthy/restarts
restarts shop-web-1
grep '(3 of 3)' last.log

soon check_is $web passing
disco deploy -force-recreate
soon disco status
`);
});

it("waits during maintenance and deployments, and while the state is unknown", { timeout }, () =>
	follow(`
docker compose up -d
hang

disco maint -enable -service $node:shop-web-1:5000
leaves shop-web-1
disco maint -disable -service $node:shop-web-1:5000

disco maint -enable
leaves shop-web-1
test ! -s last.log

# This token cannot see the maintenance of the node.
cp restart-unhealthy.token good.token
api acl/policy -X PUT -d '{"Name": "narrow", "Rules": "service_prefix \\"\\" { policy = \\"read\\" }"}'
api acl/token -X PUT -d '{"Policies": [{"Name": "narrow"}]}' >restart-unhealthy.token
leaves shop-web-1
grep 'the token may not read' last.log
disco maint -disable
leaves shop-web-1
grep 'lock?consistent returned 403' last.log
mv good.token restart-unhealthy.token

# This agent has the same critical check, and waits for two more servers.
disco agent -server -bootstrap-expect=3 -node=$node -data-dir=alone -bind=127.0.0.1 \\
	-hcl 'ports { http = 18500, dns = -1, server = 18300, serf_lan = 18301, serf_wan = -1 }' >alone.log 2>&1 &
alone=$!
soon curl -fsS -X PUT http://127.0.0.1:18500/v1/agent/service/register \\
	-d '{"Name": "web", "Meta": {"disco_container": "'$node':shop-web-1"}, "Check": {"TTL": "1h"}}'
leaves shop-web-1 AGENT=http://127.0.0.1:18500
grep -i 'no cluster leader' last.log
kill $alone

is_deploying() { api kv/disco/routes/state/deploy/shop/lock | jq -e '.[0].Session'; }
disco deploy slow >deploy.log 2>&1 &
deployment=$!
soon is_deploying
leaves shop-web-1
test ! -s last.log
is_deploying
kill $deployment
wait $deployment || test $? = 1

restarts shop-web-1
`),
);

it("restarts only its own machine's containers that have the label and have started", { timeout }, () =>
	follow(`
start() { docker run -d --name $1 --stop-signal KILL --expose 5000 -e SERVICE_5000_NAME=$1 "\${@:2}" busybox:static sleep 600; }
label=--label=restart-unhealthy=true
refused=--env=SERVICE_5000_CHECK_TCP=true
start unlabelled $refused
start paused $label $refused
start starting $label $refused --health-cmd false --health-start-period 10m
start unreported $label --health-cmd true --health-interval 2s
start namesake $label
start unhealthy $label --health-cmd false --health-interval 2s --health-retries 1
docker pause paused

# A container with the same name fails on another machine, which has its own agent or is watched by this one.
service='"Meta": {"disco_container": "m2:namesake"}, "ID": "m2:namesake:5000"'
api agent/service/register -X PUT -d '{"Name": "namesake", '"$service"', "Check": {"TTL": "1h"}}'
api catalog/register -X PUT -d '{"Node": "m2", "Address": "192.0.2.2", "Service": {"Service": "namesake", '"$service"'},
	"Check": {"Name": "fails", "Status": "critical", "ServiceID": "m2:namesake:5000"}}'

soon check_is service:$node:unlabelled:5000 critical
for name in paused starting; do soon check_is docker:$node:$name:5000 critical; done
is_unhealthy() { api agent/checks | jq -e --arg id docker:$node:unhealthy:5000 '.[$id].Output | startswith("unhealthy")'; }
soon is_unhealthy

# The check has this output if the registrator is down.
soon check_is docker:$node:unreported:5000 passing
api "agent/check/fail/docker:$node:unreported:5000?note=TTL+expired" -X PUT

restarts unhealthy
check_is docker:$node:unreported:5000 critical
test "$(cut -d ' ' -f 1,2 last.log)" = 'restarting unhealthy'
`),
);
