import { expect, it } from "vitest";
import { Activity } from "../../../lib/env/index.ts";
import { FakeClock, FakeDisk } from "../../../lib/env/testing/index.ts";
import { silentLogger } from "../../../lib/log/index.ts";
import { toAnnouncement } from "./report.ts";
import { ToolLog } from "./tool-log.ts";
import { keepToolsFile } from "./tools-file.ts";

const path = "/data/tools";
const hourMs = 3_600_000;

/** A machine whose agent can be restarted. */
async function startMachine(content?: string) {
	const [clock, disk] = [new FakeClock(), new FakeDisk()];
	const logger = silentLogger;
	await disk.makeDir("/data");
	if (content !== undefined) await disk.writeAtomic(path, Buffer.from(content));

	async function startAgent({ host = "a", hasAcls = true } = {}) {
		const log = new ToolLog(clock, "n1", host);
		return {
			log,
			owner: hasAcls ? "id" : "",
			close: await keepToolsFile({ log, path, hasAcls, disk, activity: new Activity(clock), logger }),
		};
	}
	let agent = await startAgent();

	return {
		read: async () => Buffer.from((await disk.read(path)) ?? []).toString(),
		async restart(changes = {}) {
			await agent.close();
			agent = await startAgent(changes);
		},
		/** Lets the tools report for ten seconds. */
		async run(...tools: readonly object[]) {
			for (let second = 0; second < 10; second++) {
				for (const tool of tools)
					agent.log.recordAnnouncement(toAnnouncement(tool), "127.0.0.1", agent.owner, "secret");
				await clock.advanceAsync(1_000);
			}
		},
		async after(ms: number) {
			await clock.advanceAsync(ms);
			return agent.log.tools().map(({ ID, Ready }) => `${ID} ${Ready ? "runs" : "is missed"}`);
		},
	};
}

const common = { Host: "a", Ready: true, SaysGoodbye: true, ValidMs: 5_000 };
const template = (ID: string) => ({
	...common,
	Name: "disco-template",
	ID,
	Files: [{ Destination: "/etc/haproxy.cfg", State: "rendered", Diff: "+password" }],
});
const replica = (ID: string) => ({ ...common, Name: "disco-env", ID, Files: [{ Name: "environment of app" }] });

it("misses a tool that does not return to the restarted agent", async () => {
	const machine = await startMachine();
	await machine.run(template("7"));
	await machine.restart();
	expect([await machine.after(29_000), await machine.after(2_000)]).toEqual([[], ["7 is missed"]]);
});

it("goes on missing a tool at once, and not for longer", async () => {
	const machine = await startMachine();
	await machine.run(template("7"));
	await machine.after(23 * hourMs);
	await machine.restart();
	expect([await machine.after(0), await machine.after(1.1 * hourMs)]).toEqual([["7 is missed"], []]);
});

it.each(["7", "8"])("misses nothing if process %s reports the file after the restart", async (id) => {
	const machine = await startMachine();
	await machine.run(template("7"));
	await machine.restart();
	for (let round = 0; round < 4; round++) await machine.run(template(id));
	expect(await machine.after(0)).toEqual([`${id} runs`]);
});

it("does not take a replica that returns for the restart of one that hangs", async () => {
	const machine = await startMachine();
	await machine.run(replica("7"), replica("8"));
	await machine.restart();
	for (let round = 0; round < 4; round++) await machine.run(replica("8"));
	expect(await machine.after(0)).toEqual(["7 is missed", "8 runs"]);
});

it("knows a tool again after ACLs were turned off", async () => {
	const machine = await startMachine();
	await machine.run(template("7"));
	await machine.restart({ hasAcls: false });
	for (let round = 0; round < 4; round++) await machine.run(template("7"));
	expect(await machine.after(0)).toEqual(["7 runs"]);
});

it("knows a tool again that has got another tool's process ID after a reboot", async () => {
	const machine = await startMachine();
	const worker = (ID: string) => ({ ...replica(ID), Files: [{ Name: "environment of worker" }] });
	await machine.run(replica("7"), worker("8"));
	await machine.restart();

	const later = { StartedAt: "2030-01-01T00:00:00Z" };
	for (let round = 0; round < 4; round++)
		await machine.run({ ...worker("7"), ...later }, { ...replica("6"), ...later });
	expect(await machine.after(0)).toEqual(["7 runs", "6 runs"]);
});

it("does not miss a tool that has said goodbye, or one of a container that had another host name", async () => {
	const machine = await startMachine();
	await machine.run(template("7"));
	await machine.run({ ...template("7"), SaysGoodbye: false });
	await machine.restart();
	expect(await machine.after(60_000)).toEqual([]);

	await machine.run(template("8"));
	await machine.restart({ host: "b" });
	expect(await machine.after(60_000)).toEqual([]);
});

it("saves the tools while it runs, without their tokens and texts", async () => {
	const machine = await startMachine();
	await machine.run(template("7"));
	expect(await machine.read()).toContain("/etc/haproxy.cfg");
	expect(await machine.read()).not.toMatch(/secret|password/);
});

it.each(["\0\0", "[{}]", '{"tool":1}'])("starts with the damaged file %j, and replaces it", async (content) => {
	const machine = await startMachine(content);
	expect(await machine.after(60_000)).toEqual([]);
	expect(await machine.read()).toBe("[]");
});
