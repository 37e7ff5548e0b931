import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { it } from "vitest";
import { expectScript, readBlocks } from "../documents/pages.ts";
import { newDir } from "../routes/support.ts";
import { background, succeed } from "../support/programs.ts";
import { programPath } from "../support/tools.ts";
import { ThreeMachines } from "./edge-cluster.ts";
import { postgres } from "./recipe-images.ts";

const guide = "docs/start/deploy.md";
const commands = (heading: string) => readBlocks(guide, "bash", heading);

/** Starts sshd on each machine, and returns the client's configuration. */
async function startSshServers(cluster: ThreeMachines, directory: string) {
	const key = join(directory, "key");
	await succeed("ssh-keygen", ["-q", "-t", "ed25519", "-N", "", "-f", key]);
	mkdirSync("/run/sshd", { recursive: true });

	const options = `-f /dev/null -h ${key} -o AuthorizedKeysFile=${key}.pub -o StrictModes=no -o PidFile=none -o UsePAM=yes -o AuthenticationMethods=publickey`;
	const line = `exec ${programPath("sshd")} -D ${options} -o "SetEnv DOCKER_HOST=$DOCKER_HOST"`;
	const servers = cluster.all.map(({ command }) => background(...command("sh", "-c", line)));

	const config = join(directory, "config");
	const hosts = cluster.all.map((_, at) => `Host m${at + 1}\nHostName ${cluster.addressOf(at)}\n`);
	writeFileSync(
		config,
		`IdentityFile ${key}\nUserKnownHostsFile ${directory}/known\nStrictHostKeyChecking accept-new\n${hosts.join("")}`,
	);
	return { config, servers };
}

it("follows the guide on three machines over SSH, and changes nothing without a quorum", async (test) => {
	const [cluster, dir] = [new ThreeMachines("203.0.113"), newDir()];
	test.onTestFinished(() => cluster.stop().finally(dir.remove), 180_000);

	// The shop uses this machine's psql.
	const { volumes, environment } = postgres();
	const shop = { volumes, environment, stop_signal: "SIGKILL" };
	writeFileSync(join(dir.path, "shop"), readFileSync("test/docker/deploy-shop.sh"), { mode: 0o755 });
	for (const version of [1, 2, 3]) {
		const page = "/shop/cgi-bin/index.cgi";
		writeFileSync(
			join(dir.path, "Dockerfile"),
			`FROM busybox:static\nCOPY shop ${page}\nENTRYPOINT ["${page}"]\nENV VERSION=${version}\n`,
		);
		await succeed("docker", ["build", "-t", `shop:${version}`, dir.path]);
	}

	await cluster.start("busybox:static", "shop");
	await cluster.formCluster();
	await cluster.allVote();
	const { config, servers } = await startSshServers(cluster, dir.path);
	test.onTestFinished(async () => void (await Promise.all(servers.map((server) => server.stop()))));

	const [bad = "", undo] = commands("Deploy a bad version");
	const [rollBack, deployAgain] = commands("Go back to the previous release");
	const [follow = "", badValue, goodValue] = commands("Change a setting");
	const script = `
mkdir -p .docker/cli-plugins; ln -s ${programPath("docker-compose")} .docker/cli-plugins/
${commands("Start it").join("")}
shows 'shop:1 EUR' visit
# curl writes the body and the status separately, and half a line would count as a failure.
(set +x; while sleep 0.1; do echo "$(date +%T.%3N) $(visit 2>&1 | tr -d '\\n')"; done >>visits) &
${commands("Deploy a good version").join("")}
shows 'shop:2 EUR' visit
test -s visits; test -z "$(grep -v ' 200$' visits)"

${bad.trim()} >bad.log && exit 1
grep 'column "vat" does not exist' bad.log
grep 'web on m2: .* untouched' bad.log
grep 'Rolled back: shop:2 is serving' bad.log
${undo}

${rollBack}
shows 'shop:1 EUR' visit
${deployAgain}
shows 'shop:2 EUR' visit
test -z "$(grep -v ' 200$' visits)"

: >visits
disco login -docker
{ ${follow} } >env.log 2>&1
${badValue}
for _ in 1 2 3; do soon grep 'Rolled back' env.log && break; done
grep 'three letters' env.log
soon grep EUR shop.env
${goodValue}
for _ in 1 2 3 4; do soon grep 'Deployed in' env.log && break; done
shows 'shop:2 USD' visit
test -s visits; test -z "$(grep -v ' 200$' visits)"

for host in m1 m3; do docker -H ssh://$host kill disco; done
shows 'no quorum' disco deploy -H ssh://m2
`;
	const [file = ""] = readBlocks(guide, "yaml");
	const onFirstMachine = cluster.at(0).command("env").flat().join(" ");
	await expectScript(
		`export -f soon prints shows; here=$PWD; cd ${process.cwd()}; ${onFirstMachine} -C "$here" bash -eux guide || { cd "$here"; exit 1; }`,
		{
			sharesNetwork: true,
			timeoutMs: 900_000,
			files: {
				guide: script,
				"compose.yaml": file.replace("shop.example.com", "shop.test"),
				"compose.override.yaml": JSON.stringify({
					services: { db: postgres(), migrate: shop, web: shop, worker: shop },
				}),
				"bin/ssh": `#!/bin/sh\nexec ${programPath("ssh")} -F ${config} "$@"\n`,
				"bin/visit":
					"#!/bin/sh\ncurl -ksS -m 30 -w ' %{http_code}\\n' --resolve shop.test:443:127.0.0.1 https://shop.test/ || true\n",
			},
		},
	);
}, 1_200_000);
