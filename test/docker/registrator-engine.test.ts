import { readFileSync } from "node:fs";
import { hostname } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { newHost } from "../support/addresses.ts";
import { type Background, background, eventually } from "../support/programs.ts";
import { agents, countOf, removeContainers, run, start } from "./registrator-world.ts";

// Tests a real engine that stops answering, and ports that differ only in their protocol.

const disco = agents.find(({ name }) => name === "disco");
if (disco === undefined) throw new Error("disco is one of the agents");
const status = `${newHost()}:9099`;

describe("disco-registrator and its engine", () => {
	let registry: Background;
	let registrator: Background;
	beforeAll(async () => {
		await removeContainers();
		registry = await start(disco);
		const words = ["-internal", "-http", status, `consul://${disco.address}:8500`];
		registrator = background(process.execPath, ["dist/disco-registrator.js", ...words]);
	});
	afterAll(async () => {
		await removeContainers();
		await registrator?.stop();
		await registry?.stop("SIGKILL");
	});

	it("TCP, UDP and SCTP on one port are three services; a container without ports is logged", async () => {
		await run("rt-dns", "--expose", "53/tcp", "--expose", "53/udp", "--expose", "53/sctp");
		await run("rt-none");
		const found = await countOf(disco.address, 3);
		const id = `${hostname()}:rt-dns:53`;
		expect(found.map(({ ID, Tags }) => [ID, Tags]).sort()).toEqual([
			[id, []],
			[`${id}:sctp`, ["sctp"]],
			[`${id}:udp`, ["udp"]],
		]);
		await eventually("the log names it", () =>
			registrator.output().includes("container rt-none is skipped: it exposes no port"),
		);
	});

	it("/ready reports an engine that accepts connections and never answers", async () => {
		const ready = async () => (await fetch(`http://${status}/ready`)).status;
		await eventually("ready", async () => (await ready()) === 200);
		const engine = Number(readFileSync(join(process.env["DISCO_ENGINE"] ?? "", "dockerd.pid"), "utf8"));
		process.kill(engine, "SIGSTOP");
		try {
			await eventually("not ready", async () => (await ready()) === 503);
		} finally {
			process.kill(engine, "SIGCONT");
		}
		await eventually("ready again", async () => (await ready()) === 200, 60_000);
		await countOf(disco.address, 3);
	});
});
