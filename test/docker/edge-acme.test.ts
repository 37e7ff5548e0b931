import { chmodSync, mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it, onTestFailed } from "vitest";
import { type Pebble, startPebble } from "../support/pebble.ts";
import { eventually, outcome, succeed } from "../support/programs.ts";
import { edgeMachine } from "./edge-machine.ts";

// Tests the first commands of the README, with Pebble as the CA. No other program uses these ports in the engine's
// network namespace.

const machine = edgeMachine();
const dir = mkdtempSync(join(tmpdir(), "disco-edge-"));
let pebble: Pebble | undefined;
afterAll(async () => {
	await machine.remove("edge-shop");
	await pebble?.stop();
});

it("one variable gives a container verified HTTPS over HTTP/2, as soon as its DNS record is right", async () => {
	onTestFailed(async () => console.error(await machine.logs()));
	chmodSync(dir, 0o755);
	pebble = await startPebble({ host: "127.0.0.1", dir, httpPort: 80 });
	const root = join(dir, "root.pem");
	writeFileSync(root, pebble.root);
	const variables = {
		...pebble.env,
		DISCO_ACME_EMAIL: "me@example.com",
		DISCO_ACME_DIRECTORY: pebble.directory,
		DISCO_ACME_CA_FILE: pebble.caFile,
	};
	await machine.start(
		[],
		[
			`--volume=${process.env["DOCKER_HOST"]?.replace("unix://", "")}:/var/run/docker.sock`,
			`--volume=${dir}:${dir}:ro`,
			...Object.entries(variables).map(([name, value]) => `--env=${name}=${value}`),
		],
	);
	const shop = await machine.run("edge-shop", "-e", "SERVICE_5000_ROUTE=shop.example.com");
	const routes = () => outcome("docker", ["exec", "disco", "disco", "routes"]);
	await eventually("the missing record", async () => (await routes()).stdout.includes("has no address in DNS"), 90_000);
	await pebble.resolve("shop.example.com", "127.0.0.1");
	await machine.answers("shop.example.com", shop, root);

	const resolved = [80, 443].flatMap((port) => ["--resolve", `shop.example.com:${port}:127.0.0.1`]);
	const written = "%{num_redirects} %{http_version} %{http_code}";
	expect(
		await succeed("curl", [
			"-sSL",
			"-o",
			"/dev/null",
			"-w",
			written,
			"--cacert",
			root,
			...resolved,
			"http://shop.example.com/",
		]),
	).toBe("1 2 200");
	await eventually("no problem", async () => (await routes()).exitCode === 0);
	expect(pebble.counts()).toEqual({ orders: 1, certificates: 1 });
}, 300_000);
