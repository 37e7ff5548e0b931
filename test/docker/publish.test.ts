import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from "vitest";
import { findPageCommand, readBlocks } from "../documents/pages.ts";
import { startEngine } from "../support/docker-engine.ts";
import { eventually, outcome, succeed } from "../support/programs.ts";
import { composeEnvironment } from "./compose-project.ts";
import { edgeMachine } from "./edge-machine.ts";
import { runEcho, waitForLog, withoutFailedRequest } from "./edge-upgrade.ts";
import { createRegistry } from "./registry.ts";

// Tests docs/internals/releases.md, and the Compose file in docs/reference/edge.md. The arm64 base images contain
// this machine's programs and only claim to be arm64, so no arm64 code runs here.

const registry = createRegistry();
const owner = `${registry.address}/acme`;
const { version } = JSON.parse(readFileSync("package.json", "utf8")) as { version: string };
const names = ["disco-edge", "disco-all", "disco", "disco-registrator", "disco-haproxy"];
const machine = edgeMachine();
const { docker } = machine;

const bases = { NODE_IMAGE: "node:24-trixie-slim", HAPROXY_IMAGE: "haproxy:3.2-trixie" };
const baseOptions = Object.entries(bases).map(([name, image]) => `--build-arg=${name}=${registry.address}/${image}`);
const publish = (...words: string[]) =>
	outcome("npm", ["run", "--silent", "publish:images", "--", ...words], { timeoutMs: 840_000 });

/** Adapts text from the manual to a test engine. The ACME address is removed, so that no public CA is contacted. */
const local = (text: string, socket: string) =>
	text
		.replace("/var/run/docker.sock:", `${socket}:`)
		.replace(/(-e|environment:)\s+DISCO_ACME_EMAIL(=|: )me@example.com/, "");

/** Pushes a base image for both architectures. */
async function pushBase(image: string): Promise<void> {
	const list = `${registry.address}/${image}`;
	await docker("tag", image, `${list}-amd64`);
	// Without the OCI index, containerd's image store also reads manifest.json.
	const relabel = `cd "$(mktemp -d)" && trap 'rm -r "$PWD"' EXIT && docker save "$0" | tar -x
		rm -f index.json oci-layout
		sed -i 's/"architecture":"amd64"/"architecture":"arm64"/' "$(node -p 'require("./manifest.json")[0].Config')"
		sed -i "s|$0|$1|" manifest.json && tar -c . | docker load`;
	await succeed("sh", ["-ec", relabel, `${list}-amd64`, `${list}-arm64`]);
	for (const architecture of ["amd64", "arm64"]) await docker("push", `${list}-${architecture}`);
	await docker("manifest", "create", "--insecure", list, `${list}-amd64`, `${list}-arm64`);
	await docker("manifest", "push", "--insecure", "--purge", list);
}

beforeAll(async () => {
	await registry.serve();
});
afterAll(() => registry.remove());

describe("publish:images", { timeout: 900_000 }, () => {
	it.each([
		[[], "the first argument must name the registry and the owner"],
		[[`${registry.address}/Acme`], `must be in lower case; use ${owner}`],
		[[registry.address], "is not of the form REGISTRY/OWNER"],
		[[`https://${owner}`], "is not of the form REGISTRY/OWNER"],
		[["acme/team"], 'Docker would treat "acme" as an account at Docker Hub'],
		[["--step=pull", owner], "the option must be --step=push, --step=start or --step=move"],
		[[owner, "--step=start"], "--step must come before the registry"],
	])("refuses the arguments %j before it uses Docker", async (words, message) => {
		vi.stubEnv("DOCKER_HOST", `${process.env["DOCKER_HOST"]}.missing`);
		expect(await publish(...words)).toMatchObject({ exitCode: 2, stderr: expect.stringContaining(message) });
	});

	it("advises a login if the registry refuses an image", async () => {
		const { exitCode, stderr } = await publish(owner, "--pull=false");
		expect(stderr).toContain(`failed to push ${owner}/disco-edge:${version}-amd64`);
		expect(stderr).toContain(`docker login ${registry.address}`);
		expect(exitCode).toBe(1);
	});

	it("moves no tag if the registry fails at the last image", async () => {
		await docker(...registry.login);
		await Promise.all(Object.values(bases).map(pushBase));
		const obstacle = registry.folderOf("acme/disco-haproxy", version);
		mkdirSync(dirname(obstacle), { recursive: true });
		writeFileSync(obstacle, "");
		onTestFinished(() => rmSync(obstacle));
		const { exitCode, stderr } = await publish(owner, ...baseOptions);
		expect(stderr).toContain(`failed to push ${owner}/disco-haproxy:${version}. The tag "latest" has not moved.`);
		expect(exitCode).toBe(1);
		expect(await registry.tagsOf("acme/disco-edge")).toEqual([version, `${version}-amd64`, `${version}-arm64`]);
	});

	it("moves no tag if an image does not become healthy in time", async () => {
		vi.stubEnv("DISCO_START_SECONDS", "0");
		const { exitCode, stderr } = await publish(owner, ...baseOptions);
		expect(stderr).toContain("it did not become healthy within 0 s");
		expect(stderr).toContain('The tag "latest" has not moved.');
		expect(exitCode).toBe(1);
		expect(await registry.tagsOf("acme/disco-edge")).toEqual([version, `${version}-amd64`, `${version}-arm64`]);
	});

	it.each([
		["disco", "HEALTHCHECK NONE", "it has no health check"],
		["disco", "HEALTHCHECK --interval=1s --retries=1 CMD false", "its health check fails"],
		["disco-registrator", 'ENTRYPOINT ["true"]', "it exited with status 0 and did not register a service"],
		["disco-haproxy", 'ENTRYPOINT ["true"]', "it exited with status 0 and did not forward a request"],
	])("rejects %s with %s, and removes its containers", async (broken, change, reason) => {
		const image = (name: string) => `${registry.address}/broken/${name}:${version}`;
		for (const name of names) await docker("tag", `${owner}/${name}:${version}-amd64`, image(name));
		const build = 'printf "FROM %s\\n%s\\n" "$0" "$1" | docker build --quiet --tag "$0" -';
		await succeed("sh", ["-c", build, image(broken), change]);
		for (const name of names) await docker("push", image(name));

		const { exitCode, stderr } = await publish("--step=start", `${registry.address}/broken`);
		expect(stderr).toContain(`${image(broken)} does not work on linux/amd64: ${reason}`);
		expect(exitCode).toBe(1);
		expect(await docker("ps", "--all", "--quiet", "--filter=name=disco-start")).toBe("");
		expect(await docker("network", "ls", "--quiet", "--filter=name=disco-start")).toBe("");
	});

	it("runs each step on its own, as the workflow does", async () => {
		for (const step of ["push", "start", "move"]) {
			const { exitCode, stdout, stderr } = await publish(`--step=${step}`, `${registry.address}/steps`, ...baseOptions);
			expect(exitCode, stderr).toBe(0);
			expect(stdout.match(/works on linux\/amd64/g) ?? []).toHaveLength(step === "start" ? names.length : 0);
			expect((await registry.tagsOf("steps/disco-edge")).includes("latest")).toBe(step === "move");
		}
	});

	it("pushes all tags for both architectures in a second run", async () => {
		const { exitCode, stderr } = await publish(owner, ...baseOptions);
		expect(exitCode, stderr).toBe(0);
		const tags = [version.replace(/\.\d+$/, ""), version, `${version}-amd64`, `${version}-arm64`, "latest"];
		for (const name of names) {
			expect(await registry.tagsOf(`acme/${name}`)).toEqual(tags);
			const list = await docker("manifest", "inspect", "--insecure", `${owner}/${name}:latest`);
			expect(list.match(/(?<="architecture": ")\w+/g)).toEqual(["amd64", "arm64"]);
		}
	});

	it("another engine pulls disco-edge, and serves a site with the README's line", async () => {
		const engine = await startEngine();
		onTestFinished(() => engine.stop());
		const socket = join(engine.dir, "docker.sock");
		const other = edgeMachine(engine.inside, socket);
		await registry.serve(engine.inside);
		await other.docker(...registry.login);

		const image = `${owner}/disco-edge`;
		const line = local(findPageCommand("README.md", "docker run"), socket).replace(/disco-edge$/, image);
		await succeed(...other.command("sh", "-c", line), { timeoutMs: 120_000 });
		await succeed("sh", ["-c", 'docker save busybox:static | "$@" docker load', "-", ...engine.inside]);

		const server = "echo hello >index.html && exec httpd -f -p 5000";
		await other.docker(
			"run",
			"-d",
			"-w",
			"/tmp",
			"-e",
			"SERVICE_5000_ROUTE=shop.test",
			"busybox:static",
			"sh",
			"-c",
			server,
		);
		await other.answers("shop.test", "hello");
		await eventually("a healthy status", () => other.disco("status"));

		expect(JSON.parse(await other.docker("inspect", "-f", "{{json .Config.Labels}}", image))).toMatchObject({
			"org.opencontainers.image.title": "disco-edge",
			"org.opencontainers.image.version": version,
			"org.opencontainers.image.licenses": "Apache-2.0",
			"org.opencontainers.image.revision": expect.stringContaining(
				(await succeed("git", ["rev-parse", "HEAD"])).trim(),
			),
		});

		await other.remove();
	});
});

it("the Compose file starts disco-edge, hands over without a failed request, and keeps the volume", async () => {
	const guide = "docs/reference/edge.md";
	const dir = mkdtempSync(join(tmpdir(), "disco-compose-edge-"));
	onTestFinished(async () => {
		await machine.remove("echo", "disco-old");
		rmSync(dir, { recursive: true });
	});
	const follow = (script: string) => succeed("sh", ["-ec", script], { cwd: dir, env: composeEnvironment });
	const [file = "", newName = ""] = readBlocks(guide, "yml");
	const write = (text: string) =>
		writeFileSync(join(dir, "compose.yaml"), local(text, composeEnvironment["DOCKER_SOCK"] ?? ""));

	write(file);
	await follow(readBlocks(guide, "bash", "Start disco with Compose").join(""));
	// Without the hold, even a short gap fails a request.
	await runEcho(machine, "echo.test", "-e", "SERVICE_5000_ROUTE_HOLD=0s");
	await machine.answers("echo.test", "echo");
	await machine.disco("kv", "put", "kept", "yes");

	write(file.replace(/^.*\n/, newName));
	const [start = "", finish = ""] = readBlocks(guide, "bash", "Upgrade with Compose");
	await withoutFailedRequest(machine, { addresses: ["127.0.0.1"], hosts: ["echo.test"] }, async () => {
		await follow(start);
		await waitForLog(machine, "disco", "serving");
		await waitForLog(machine, "disco-old", "can be removed");
	});
	await follow(`${finish}docker compose down -v && docker compose up -d`);
	await machine.answers("echo.test", "echo");
	// The balancer serves its saved routes before the agent listens.
	expect(await eventually("the agent responds", () => machine.disco("kv", "get", "kept"))).toBe("yes\n");
});
