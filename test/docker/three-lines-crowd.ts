import { cpSync, existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import { afterAll, beforeAll, expect, it, onTestFailed, onTestFinished } from "vitest";
import { signalProcess } from "../../lib/process/group.ts";
import { findPageCommand, readBlocks } from "../documents/pages.ts";
import { newDir } from "../routes/support.ts";
import { Browser } from "../support/crowd/browser.ts";
import { type Site, startCrowd } from "../support/crowd/index.ts";
import { type Background, background, eventually, outcome, succeed, whileRunning } from "../support/programs.ts";
import { edgeMachine } from "./edge-machine.ts";

const [runLine = "", templateLine = "", envLine = ""] = readBlocks("README.md", "shell", "The three lines")
	.join("")
	.split("\n")
	.map((line) => line.replace(/ +#.*/, ""));

const image = "three-lines-application";
const siteOf = (service: string): Site => ({ url: `http://${service}.localhost:8080/`, address: "127.0.0.1", service });

interface Size {
	readonly replacements: number;
	readonly services: number;
	readonly restarts: number;
}

/**
 * Declares a test that runs the README's three lines word for word next to disco-edge, with the shipped template and
 * `reload`, while all kinds of visitors use the service.
 */
export function testThreeLines({ replacements, services, restarts }: Size): void {
	const machine = edgeMachine();
	const home = newDir();
	const env = {
		HOME: home.path,
		XDG_CONFIG_HOME: "",
		PATH: [join(home.path, "bin"), home.path, process.env["PATH"]].join(delimiter),
	};
	const shell = (line: string) => succeed("sh", ["-c", line], { cwd: home.path, env, timeoutMs: 120_000 });

	const programs: Background[] = [];
	const containers: string[] = [];

	function keepRunning(line: string): Background {
		const program = background("sh", ["-c", `exec ${line}`], { cwd: home.path, env });
		programs.push(program);
		return program;
	}

	/** Builds an ordinary application: it has no health check, starts slowly, and finishes its requests when it stops. */
	async function buildImage(): Promise<void> {
		const context = join(home.path, "image");
		mkdirSync(context);
		cpSync("test/support/application.mjs", join(context, "app.mjs"));

		const dockerfile = `FROM node:24-trixie-slim
		COPY app.mjs /
		ENV START_MS=500 STOP_MS=1000 FINISHES_REQUESTS=true HAS_LOGIN=true DELIVERIES=/deliveries
		CMD ["node", "/app.mjs"]`;
		writeFileSync(join(context, "Dockerfile"), dockerfile);
		await machine.docker("build", "--network=none", "-t", image, context);
	}

	async function startDisco(): Promise<void> {
		await machine.start();
		const install = findPageCommand("README.md", "docker run --rm").replace(/ +#.*/, "");
		await shell(install.replace("--rm", "--rm --log-driver none").replace("sudo ", "").replace("/usr/local", "."));
		await shell(findPageCommand("README.md", "disco login"));
	}

	/** Runs the first line for a service, and returns the container when HAProxy sends requests to it. */
	async function runContainer(service: string): Promise<string> {
		const run = keepRunning(runLine.replace("=api", `=${service}`).replace("IMAGE", image));
		await whileRunning([run], "the application listens", () => run.output().includes("listening"));
		const id = (await machine.docker("ps", "--latest", "--quiet")).trim();
		containers.push(id);

		const browser = new Browser(siteOf(service), "fresh");
		await eventually(`${id} serves ${service}`, async () => (await browser.visit(20_000)).responder?.instance === id);
		return id;
	}

	async function restartDisco(): Promise<void> {
		await machine.docker("restart", "disco");
		await eventually("the agent is back", () => shell("disco services api"), 90_000);
	}

	/** Copies the lists of POSTs out of the containers, because the README's line has no mount. */
	async function readDeliveries(ids: readonly string[]): Promise<string> {
		return shell(`for id in ${ids.join(" ")}; do docker cp $id:/deliveries - | tar -xO; done`);
	}

	beforeAll(async () => {
		for (const file of ["haproxy/haproxy.ctmpl", "haproxy/reload", "flask/app.py"])
			cpSync(join("examples", file), join(home.path, file.split("/").at(-1) ?? ""));
		await Promise.all([buildImage(), startDisco()]);
	});

	afterAll(async () => {
		await machine.remove(...containers);
		await Promise.all(programs.map((program) => program.stop()));

		// HAProxy outlives disco-template.
		const pidFile = join(home.path, "haproxy.pid");
		if (existsSync(pidFile)) signalProcess(Number(readFileSync(pidFile, "utf8")), "SIGKILL");
		await outcome("docker", ["rmi", image]);
		home.remove();
	});

	it(`no visitor fails through ${replacements} replacements, ${services} new services and ${restarts} restarts`, async () => {
		await shell("disco kv put service/api/prod/GREETING Hello");
		const [template, flask] = [keepRunning(templateLine), keepRunning(envLine)];
		onTestFailed(async () => console.error(template.output(), flask.output(), await machine.logs()));

		const apis = [await runContainer("api")];
		const crowd = await startCrowd({ sites: [siteOf("api")], deliveries: () => readDeliveries(apis) });
		onTestFinished(async () => void (await crowd.stop()));

		for (let round = 0; round < replacements; round++) {
			const isDue = (count: number) => round % (replacements / count) === 0;

			apis.push(await runContainer("api"));
			await machine.docker("stop", apis[round] ?? "");
			if (isDue(services)) await runContainer(`web${round}`);
			if (isDue(restarts)) await restartDisco();

			// A connection from before a reload has now outlived all the servers that the previous HAProxy knew.
			if (round % 2 === 1) await crowd.revisit();
		}

		const report = await crowd.stop();
		expect(report.failures, report.details).toEqual({});
		expect(report.instances).toEqual(apis);

		expect(await (await fetch("http://127.0.0.1:5000/api/hello")).json()).toMatchObject({ greeting: "Hello" });
		expect(flask.output().match(/Running on/g)).toHaveLength(1);
	}, 1_200_000);
}
