import { symlinkSync } from "node:fs";
import fc from "fast-check";
import { afterAll, beforeAll, expect, test } from "vitest";
import { signalProcess } from "../../lib/process/group.ts";
import { newHost } from "../support/addresses.ts";
import { routeHaproxies } from "../support/balancer.ts";
import { type DevAgent, discoWords, startDevAgent } from "../support/dev-agents.ts";
import { eventually } from "../support/programs.ts";
import { type Edition, observe, observeFreshStart, startInstances, templateText, variants } from "./drift-site.ts";
import { prepareExampleSite } from "./example-site.ts";

// The invariant: after every event, the running HAProxy behaves like a fresh start from the accepted file.

const isExploring = process.env["DISCO_EXPLORE"] !== undefined;
const firstSeed = Number(process.env["PROPERTY_SEED"] ?? (isExploring ? Date.now() % 1e6 : 1));
const rounds = Number(process.env["DISCO_EVENTS"] ?? (isExploring ? 40 : 5));

let agent: DevAgent;
beforeAll(async () => {
	agent = await startDevAgent(discoWords, newHost());
});
afterAll(() => agent.stop());

const setups = routeHaproxies()
	.flatMap((program) => [false, true].map((hasBlock) => ({ program, hasBlock })))
	.map((setup, at) => ({ ...setup, seed: firstSeed + at }));

test.for(setups)("$program, block: $hasBlock, seed $seed", { timeout: rounds * 60_000 }, async (setup) => {
	const { program, hasBlock, seed } = setup;
	const numbers = fc.sample(fc.noBias(fc.nat()), { seed, numRuns: rounds * 100 });
	const pick = <T>(list: readonly T[]) => list[(numbers.pop() as number) % list.length] as T;

	const site = prepareExampleSite(agent, program);
	const { host } = site;
	const freePorts = await startInstances(host, 12, site.path("app.pem"));
	const instances = new Map<string, { service: string; port: number; weight: number; drains: boolean }>();
	const history: string[] = [];

	let accepted: Edition = { number: 0, service: "blue", variant: variants[0], usesDefaults: false };
	const ownIds = () => [...instances].filter(([, { service }]) => service === accepted.service).map(([id]) => id);

	async function register(ID: string, change: object): Promise<void> {
		const instance = { service: accepted.service, port: 0, weight: 1, drains: false, ...instances.get(ID), ...change };
		instances.set(ID, instance);
		const { service, port, weight, drains } = instance;
		const Service = { ID, Service: service, Port: port, Weights: { Passing: weight, Warning: 1 } };
		const check = { Node: host, CheckID: `_service_maintenance:${ID}` };
		const Check = { ...check, Name: "Maintenance", ServiceID: ID, Status: "critical" as const };
		await agent.client.catalog.register({ Node: host, Address: host, Service, ...(drains && { Check }) });
		if (!drains) await agent.client.catalog.deregister(check);
	}

	async function add(service = accepted.service): Promise<void> {
		if (ownIds().length >= 4) await remove();
		await register(`${pick([..."azm"])}${numbers.length}`, { service, port: freePorts.shift() });
	}

	async function remove(): Promise<void> {
		const ServiceID = pick(ownIds());
		freePorts.push(instances.get(ServiceID)?.port as number);
		instances.delete(ServiceID);
		await agent.client.catalog.deregister({ Node: host, ServiceID });
	}

	function save(edition: Edition): void {
		const command = `"! grep -q unloadable haproxy.cfg && reload"`;
		const block = `haproxy { socket = "${site.path("../site/haproxy.sock")}" config = "haproxy.cfg" reload = ${command}
			backend "api" { service = "${edition.service}" slots = 3 } }`;
		const template = `source = "haproxy.ctmpl" destination = "haproxy.cfg" check = "haproxy -c -q -f {{.Src}}"
			verify = "! grep -q unverified haproxy.cfg" on_fail = "rollback"`;

		site.edit("haproxy.ctmpl", () => templateText(edition));
		site.edit("tool.hcl", () => `template { ${template} ${hasBlock ? `}\n${block}` : `command = ${command} }`}`);
	}

	async function editBadly(lastLine: string, message: string): Promise<void> {
		const logLength = site.output().length;
		const service = accepted.service === "blue" ? "green" : "blue";
		save({ ...accepted, number: -1, service, variant: pick(variants), lastLine });
		tool.child.kill("SIGHUP");
		await eventually(message, () => site.output().includes(message, logLength));
	}

	const start = () => site.start(["-config", "tool.hcl", "-http", `${host}:9480`]);
	const events = {
		add,
		remove,
		reweight: () => register(pick(ownIds()), { weight: pick([1, 2, 3]) }),
		drain: () => register(pick(ownIds()), { drains: pick([true, true, false]) }),
		edit() {
			const number = accepted.number + 1;
			const variant = variants[(seed * rounds + number) % variants.length] as Edition["variant"];
			accepted = { number, variant, service: pick(["blue", "green"]), usesDefaults: pick([true, false]) };
			save(accepted);
			tool.child.kill("SIGHUP");
		},
		refusedFile: () => editBadly("nonsense", "keeping the old file"),
		failedReload: () => editBadly("# unloadable", "restored the old file"),
		failedVerify: () => editBadly("# unverified", "restored the old file"),
		killHaproxy() {
			for (const pid of site.processes()) signalProcess(pid, "SIGKILL");
		},
		async restartTool() {
			await tool.stop("SIGINT");
			await add();
			tool = start();
			await eventually("the status port", async () => (await fetch(`http://${host}:9480/ready`)).status > 0);
		},
	};

	async function compare(): Promise<true> {
		const { compares } = accepted.variant;
		const serving = ownIds().flatMap((id) => (instances.get(id)?.drains ? [] : [instances.get(id)?.port]));
		const wanted = serving.length === 0 ? [503] : serving.sort();
		const text = site.read("haproxy.cfg");
		const listed = [...text.matchAll(/:(\d{2,}) weight [1-9]/g)].map(([, port]) => Number(port));
		expect(listed.sort()).toEqual(serving);

		const running = await observe(host, 8080);
		expect(running.edition).toBe(accepted.number);
		expect(wanted).toEqual(compares === "keys" ? expect.arrayContaining(running.ports) : running.ports);

		const fresh = await observeFreshStart(program, text, site.path("fresh"), host);
		expect(running).toMatchObject({ edition: fresh.edition, ports: fresh.ports, treatment: fresh.treatment });
		if (compares === "keys") expect(running.keys).toEqual(fresh.keys);
		// The two processes are at different positions in their rounds.
		const gaps = running.shares.map((share, at) => Math.abs(share - (fresh.shares[at] ?? 0)));
		if (compares === "shares") expect(Math.max(...gaps)).toBeLessThanOrEqual(3);
		return true;
	}

	async function run(name: keyof typeof events): Promise<void> {
		await events[name]();
		history.push(name === "edit" ? `edit (${accepted.variant.lines})` : name);
		await eventually("equal behaviour", compare, 90_000).catch((cause) => {
			throw new Error(`after ${history.join(", ")}\n${site.read("haproxy.cfg")}\n${site.output()}`, { cause });
		});
	}

	// The directory's own path is too long for the block's socket.
	symlinkSync(site.path(""), site.path("../site"));
	for (const service of ["blue", "blue", "green", "green"]) await add(service);
	save(accepted);
	let tool = start();
	await eventually("the start", compare);

	const faults = ["refusedFile", "failedReload", "failedVerify", "killHaproxy", "restartTool"] as const;
	for (let round = 0; round < rounds; round++) {
		await run("edit");
		await run("add");
		await run(pick(["remove", "reweight", "drain"]));
		await run(faults[(seed + round) % faults.length] as keyof typeof events);
		await run(pick(["add", "add", "reweight", "drain", ...faults]));
	}
});
