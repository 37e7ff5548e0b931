import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { it } from "vitest";
import { expectScript } from "../documents/pages.ts";
import { newDir } from "../routes/support.ts";
import { background, succeed } from "../support/programs.ts";
import { programPath } from "../support/tools.ts";
import { ThreeMachines } from "./edge-cluster.ts";
import { deployments, files, prelude, section, startShop } from "./guide.ts";

// Follows the guides on three machines over SSH. guides.test.ts follows the earlier steps.

/** Starts sshd on each machine, and returns the client's configuration. */
async function startSshServers(cluster: ThreeMachines, directory: string) {
	const key = join(directory, "key");
	await succeed("ssh-keygen", ["-q", "-t", "ed25519", "-N", "", "-f", key]);
	mkdirSync("/run/sshd", { recursive: true });

	const options = `-f /dev/null -h ${key} -o AuthorizedKeysFile=${key}.pub -o StrictModes=no -o PidFile=none -o UsePAM=yes -o AuthenticationMethods=publickey`;
	// With the real HOME, each of the many logins would run this machine's .bashrc.
	const line = `exec ${programPath("sshd")} -D ${options} -o "SetEnv DOCKER_HOST=$DOCKER_HOST HOME=${directory}"`;
	const servers = cluster.all.map(({ command }) => background(...command("sh", "-c", line)));

	const config = join(directory, "config");
	const hosts = cluster.all.map((_, at) => `Host m${at + 1}\nHostName ${cluster.addressOf(at)}\n`);
	writeFileSync(
		config,
		`IdentityFile ${key}\nUserKnownHostsFile ${directory}/known\nStrictHostKeyChecking accept-new\n${hosts.join("")}`,
	);
	return { config, servers };
}

it("steps 6 and 7 lead to three machines, change nothing without a quorum, and restore a backup", async (test) => {
	const [cluster, dir] = [new ThreeMachines("203.0.113"), newDir()];
	test.onTestFinished(() => cluster.stop().finally(dir.remove), 180_000);
	await cluster.start("busybox:static", "node:24-trixie-slim");
	const { config, servers } = await startSshServers(cluster, dir.path);
	test.onTestFinished(async () => void (await Promise.all(servers.map((server) => server.stop()))));

	// The guide's loop sets `host`.
	const cases = cluster.all.map(({ socketOptions }, at) => `m${at + 1}) echo ${socketOptions.join(" ")} ;;`);
	const common = `${prelude}
on_this_machine() { echo --hostname=$host; case $host in ${cases.join(" ")} esac; }
`;

	const firstMachine = `${common}
host=m1
${section("toolkit", "Start disco").replace(/^docker build.*/m, "")}
disco login -docker
${startShop}
disco kv put shop/CURRENCY USD
echo CURRENCY=USD >shop.env
${section("deploy", "From a laptop or CI")}

${section("three-machines", "Form the cluster")}
${section("three-machines", "Check the cluster")}
if prints 'its port cannot be opened' docker logs disco; then exit 1; fi
${section("three-machines", "Deploy to all machines")}
shows 'shop-web-.*@m2 *across the link from m1, m3' disco routes https://shop.localhost
${deployments("-H ssh://m1 -H ssh://m2 -H ssh://m3", "grep 'web on m3: .* untouched' ~/bad.log")}

soon disco status
${section("operate", "Monitor")}
${section("operate", "Troubleshoot")}
${section("operate", "Back up", { "age-keygen -y": "mv ~/backup-private.key ~/spare/" })}
test -z "$(grep -rlE "$DB_PASSWORD|PRIVATE KEY|uploads" ~/spare/backups)"
disco kv get disco/routes/state/ca.pem >~/spare/ca.pem

for host in m1 m3; do docker -H ssh://$host kill disco; done
shows 'no quorum' disco deploy -H ssh://m2
`;

	const uninstall = `${section("operate", "Uninstall")}
test -z "$(docker ps -aq; docker volume ls -q | grep 'shop\\|disco')"
`;

	// The third machine is empty again, and becomes the spare one.
	const spareMachine = `export HOME=~/spare
${common}
host=m3
${section("operate", "Restore on another machine")}
docker restart disco
shows '^hello$' curl -sk https://shop.localhost/uploads/hello.txt
shows 'version 2, prices in CHF, uploads: 1' visit
shows CHF docker exec disco disco kv get shop/CURRENCY
# The previous CA can sign the site's certificate only if the identity has decrypted its key.
curl -fsS --cacert ~/ca.pem https://shop.localhost/
`;

	const on = (at: number, script: string, directory = "") =>
		`(cd ${process.cwd()}; ${cluster.at(at).command("env").flat().join(" ")} -C ~/${directory} bash -eux ~/${script})`;
	const steps = [
		"export -f soon prints shows; mkdir spare",
		on(0, "first-machine"),
		on(0, "uninstall", "shop"),
		on(1, "uninstall"),
		on(2, "uninstall"),
		on(2, "spare-machine"),
	];
	const ssh = `${programPath("ssh")} -F ${config}`;
	await expectScript(steps.join("\n"), {
		sharesNetwork: true,
		timeoutMs: 1_500_000,
		files: {
			...files,
			"first-machine": firstMachine,
			uninstall,
			"spare-machine": spareMachine,
			"bin/ssh": `#!/bin/sh
case $1 in
m1) set -- m1 "cd $HOME && $2" ;;
spare) set -- m3 "cd $HOME/spare && $2" ;;
esac
exec ${ssh} "$@"
`,
		},
	});
}, 1_800_000);
