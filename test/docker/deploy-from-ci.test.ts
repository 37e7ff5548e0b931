import { afterEach, beforeEach, it } from "vitest";
import { expectScript, readBlocks } from "../documents/pages.ts";
import { succeed } from "../support/programs.ts";
import { programPath } from "../support/tools.ts";
import { edgeMachine } from "./edge-machine.ts";

// Follows docs/recipes/deploy-from-ci.md. The script's directory is the home on the server, and each job has its own
// checkout. sshd listens in the network of the test's engine.

const timeout = 400_000;
const edge = edgeMachine();
const block = (heading: string) =>
	readBlocks("docs/recipes/deploy-from-ci.md", "bash", heading)
		.join("")
		.replaceAll("m1.example.com", "127.0.0.1")
		.replaceAll("/etc/ssh/", "~/");

const files = {
	"deploy.sh": block("Add the deploy script"),
	step: block("Run it in GitHub Actions or GitLab CI"),
	Dockerfile: `FROM busybox:static
COPY version /
STOPSIGNAL SIGKILL
CMD until test -e /gate/open; do sleep 0.2; done; \\
	echo "version $(cat /version), prices in $CURRENCY" >/tmp/index.html; exec httpd -f -p 5000 -h /tmp
`,
	"compose.yaml": `name: shop
services:
  web:
    build: .
    env_file: [{ path: shop.env, format: raw }]
    environment: { DB_PASSWORD: "\${DB_PASSWORD:?}", SERVICE_5000_ROUTE: "http://shop.test" }
    volumes: ["\${GATE:?}:/gate:ro"]
    deploy: { update_config: { monitor: 1s } }
`,
};

const setUp = `
disco login -docker
ssh-keygen -q -t ed25519 -N '' -f ssh_host_ed25519_key
${block("Create an SSH key and a token")}
mkdir -p /run/sshd gate tmp
${programPath("sshd")} -De -f /dev/null -h ~/ssh_host_ed25519_key -o ListenAddress=127.0.0.1 -o PidFile=none \\
	-o AuthorizedKeysFile=$HOME/.ssh/authorized_keys -o AuthenticationMethods=publickey -o StrictModes=no -o UsePAM=yes \\
	-o "SetEnv DOCKER_HOST=$DOCKER_HOST HOME=$HOME PATH=$PATH" 2>sshd.log &
soon grep 'Server listening' sshd.log

export DEPLOY_HOST=ssh://root@127.0.0.1 SSH_KNOWN_HOSTS=$(cat shop-ci.hosts) SSH_KEY=$(cat shop-ci.key)
export DB_PASSWORD=correct-horse GATE=$HOME/gate

# job VERSION: runs the step in a new checkout, without the server's profile and Docker socket.
job() (
	mkdir -p job$1
	cp deploy.sh Dockerfile compose.yaml job$1
	cd job$1
	echo $1 >version
	env -u DOCKER_HOST XDG_CONFIG_HOME=$PWD TMPDIR=$HOME/tmp bash -e ~/step >~/job$1.log 2>&1
)
`;

const follow = (script: string) =>
	expectScript(setUp + script, { files, sharesNetwork: true, timeoutMs: timeout - 10_000 });

beforeEach(async () => void (await edge.start()), 120_000);
afterEach(async () => {
	await succeed("docker", ["compose", "-p", "shop", "down", "--rmi", "local"]);
	await edge.remove();
}, 120_000);

it("deploys nothing unless it knows the server and has read the settings", { timeout }, () =>
	follow(`
refuses() { if job 1; then exit 1; fi; grep "$1" job1.log; grep 'Not deployed' job1.log; test ! -e job1/shop.env; }

refuses 'no keys under shop/'
disco kv put shop/CURRENCY USD

SSH_KNOWN_HOSTS="127.0.0.1 $(cat shop-ci.key.pub)" refuses 'Host key verification failed'
SSH_KNOWN_HOSTS="m2 $(cat ssh_host_ed25519_key.pub)" refuses 'Host key verification failed'

prints denied disco kv put -token-file shop-ci.token shop/CURRENCY gold
prints denied disco kv get -token-file shop-ci.token disco/routes/state/ca.pem
disco acl policy delete -name shop-ci
refuses 'cannot read the settings'

docker kill disco
refuses 'cannot read the settings'
test -z "$(docker ps -aq -f label=com.docker.compose.project=shop)"
`),
);

it("deploys the current settings, one job after the other, and reveals no secret", { timeout }, () =>
	follow(`
(set +x; while sleep 0.2; do cat /proc/[0-9]*/cmdline 2>/dev/null || true; done >processes) &

# The first job's container does not listen until the gate opens.
disco kv put shop/CURRENCY USD
job 1 & first=$!
shows shop-web-1 docker ps

disco kv put shop/CURRENCY 'C$F #1'
job 2 & second=$!
soon grep 'Waiting for the deployment of shop' job2.log
touch gate/open

if wait $first; then exit 1; fi
grep 'Deployed, but the settings have changed' job1.log
wait $second
test "$(curl -fsS -H 'Host: shop.test' http://127.0.0.1/)" = 'version 2, prices in C$F #1'

grep -aq dial-stdio processes
{ echo $DB_PASSWORD; sed -n 3p shop-ci.key; grep -o '"SecretID": "[^"]*' shop-ci.token | cut -d '"' -f 4; } >secrets
test $(grep -c . secrets) = 3
if grep -alFf secrets processes job1.log job2.log; then exit 1; fi
if grep -rl 'PRIVATE KEY' tmp job1 job2; then exit 1; fi
soon disco status
`),
);
