import { it } from "vitest";
import { quoteForShell } from "../../lib/text/shell.ts";
import { expectScript, findPageCommand, readBlocks, withChecks } from "./pages.ts";

// Follows the guides that need no Docker, each in a network with only loopback. test/docker/guides.test.ts follows the
// others.

const timeoutMs = 240_000;
const options = { timeout: timeoutMs + 10_000 };

it("try it on a laptop", options, () => {
	const script = withChecks(readBlocks("docs/start/try.md", "bash", "Without Docker"), {
		"disco dev": "shows api curl -s http://127.0.0.1:8080/",
		"disco services register": `shows hello curl -s http://web.localhost:8080/
			prints 9000 dig @127.0.0.1 -p 8600 web.service.consul SRV +short`,
		// The remaining commands report the failure with their exit codes.
		"kill %2": "shows NXDOMAIN dig @127.0.0.1 -p 8600 web.service.consul; set +e",
		"disco dns": "prints refused disco dns web || exit",
		"disco status": "prints 'web.*refused' disco status",
	});
	return expectScript(script, { timeoutMs });
});

it("settings and secrets for a program", options, () => {
	// The variables stop Vault from looking for updates, a cloud or a keyring.
	const servers = `
		export CHECKPOINT_DISABLE=1 AWS_EC2_METADATA_DISABLED=true DBUS_SESSION_BUS_ADDRESS=disabled: VAULT_ADDR=http://127.0.0.1:8200
		vault server -dev >vault.log 2>&1 &
		disco cluster init -bind=127.0.0.1 -data-dir=data >agent.log 2>&1 &
		soon vault kv put secret/ready is=yes
		soon disco kv put ready yes
		mkdir toolkit; mv app.py toolkit
	`;
	const responses = (text: string) => `shows '${text}' curl -s http://127.0.0.1:5000/`;
	const headings = ["Programs outside containers", "Secrets from Vault", "A token for the program"];
	const blocks = headings.flatMap((heading) => readBlocks("docs/start/settings.md", "sh|bash", heading));
	const script = withChecks(blocks, {
		"disco-env -prefix service/api/prod flask": responses("Hello None"),
		"disco kv put service/api/prod/GREETING Welcome": responses("Welcome None"),
		"disco kv rollback": `${responses("Hello None")}; set +e`,
		"kill $!": "set -e",
		"disco-env -prefix service/api/prod -secret": responses("Hello correct-horse"),
		"disco-env -consul-token-file": "prints denied disco kv put -token-file api.token service/api/prod/GREETING no",
	});
	const application = `import os, flask
app = flask.Flask(__name__)
app.get("/")(lambda: f"{os.environ['GREETING']} {os.environ.get('DB_PASSWORD')}")
`;

	return expectScript(`${servers}\n${script}`, { files: { "app.py": application }, timeoutMs });
});

it("three machines", options, () => {
	const page = "docs/reference/security.md";
	const [start = "", joining = ""] = readBlocks(page, "bash", "Start a secure cluster");
	const [init, createToken] = start.split("\n");
	const check = readBlocks("docs/start/three-machines.md", "bash", "Check the cluster").join("");
	const join = joining.replace(/disco-join-\S+/, "$TOKEN");

	// Each machine is a process with its own network, host name, home directory and /var/lib.
	const script = `
		ip link add lan type bridge && ip link set lan up
		on() { HOME=$PWD/m$1 nsenter -t "\${machines[$1]}" -n -u -m --wd="$PWD" bash -ec "$2"; }
		for n in 1 2 3; do
			unshare -n -u -m sleep 600 & machines[n]=$!
			soon grep -q sleep /proc/$!/comm
			ip link add m$n master lan up type veth peer name eth0 netns $!
			on $n "mkdir m$n; hostname m$n; mount -t tmpfs tmpfs /var/lib; ip link set lo up; ip addr add 10.0.0.$n/24 dev eth0; ip link set eth0 up"
		done
		on 1 '${init}' >m1.log 2>&1
		soon on 1 '${createToken}' >line
		export TOKEN=$(grep -o 'disco-join-[^ ]*' line)
		for n in 2 3; do on $n '${join}' >m$n.log 2>&1; done
		shows '^3$' on 1 'disco operator raft list-peers | grep -c " true "'
		for n in 1 2 3; do soon on $n ${quoteForShell(check)}; done
		ip link set m3 down
		soon on 1 'disco kv put kept yes'
	`;

	return expectScript(script, { timeoutMs });
});

it("move in from Consul and consul-template", options, () => {
	const agent = (program: string, host: number) =>
		`${program} agent -server -bootstrap-expect=1 -node=${program} -data-dir=${program} -bind=10.0.0.${host} -client=10.0.0.${host} \\
			-hcl 'disable_update_check = true' -pid-file=10.0.0.${host}.pid >${program}.log 2>&1 &`;
	const servers = `
		for n in 1 11; do ip addr add 10.0.0.$n/32 dev lo; done
		${agent("consul", 1)}
		${agent("disco", 11)}
		soon consul kv put -http-addr=10.0.0.1:8500 app/name shop
		shows 8300 curl -s 10.0.0.11:8500/v1/status/leader
	`;
	const template = findPageCommand("docs/migration/move.md", "disco-template").replace(
		"/etc/consul-template.d",
		"template.hcl",
	);
	const afterwards = `
		export CONSUL_HTTP_ADDR=10.0.0.11:8500
		prints shop disco kv get app/name
		prints '^+shop' ${template}
	`;
	const files = {
		// Stands in for `ssh ADDRESS sudo systemctl stop consul`, because both servers run on this machine.
		"bin/ssh": '#!/bin/sh\nkill "$(cat "$1.pid")"\n',
		"template.hcl": 'template { contents = "{{ key \\"app/name\\" }}" destination = "name" }',
	};

	// The page names this option for a single old server.
	const steps = readBlocks("docs/migration/move.md", "bash", "Servers").map((block) =>
		block.replace(" -run ", " -run -writes-paused "),
	);
	return expectScript([servers, ...steps, afterwards].join("\n"), { files, timeoutMs });
});
