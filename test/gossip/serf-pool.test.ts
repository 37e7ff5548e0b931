import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { newNetwork } from "../support/addresses.ts";
import { eventually } from "../support/programs.ts";
import { type OwnMember, type SerfAgent, startOwn, startSerf } from "./pool.ts";

const network = newNetwork();

/**
 * Gossip can miss a member, which then gets the events with the next full state exchange. The first exchange can take
 * 60 s.
 */
const exchangeMs = 120_000;

const text = (payload: Uint8Array) => new TextDecoder().decode(payload);
const bytes = (content: string) => new TextEncoder().encode(content);
const count = (where: string, what: RegExp) => [...where.matchAll(what)].length;

/** Tests a pool of three real serf agents and one member of ours. */
describe("a pool of real serf agents", () => {
	let serfs: SerfAgent[];
	let own: OwnMember;

	beforeAll(async () => {
		const first = await startSerf("s1", `${network}.1`);
		serfs = [first, await startSerf("s2", `${network}.2`, { join: first.host })];
		serfs.push(await startSerf("s3", `${network}.3`, { join: first.host }));
		own = await startOwn("disco", `${network}.9`, { join: first.host });
		await everybodySees("disco", "alive");
		for (const { name } of serfs) await eventually(`we see ${name}`, () => own.statusOf(name) === "alive");
	});

	afterAll(async () => {
		await own?.serf.close();
		for (const agent of serfs ?? []) await agent.stop();
	});

	async function everybodySees(member: string, status: string): Promise<void> {
		for (const agent of serfs.filter(({ name }) => name !== member))
			await eventually(
				`${agent.name} sees ${member} ${status}`,
				async () => (await agent.statusOf(member)) === status,
				60_000,
			);
	}

	it("both sides see the other's tags and their changes", async () => {
		const [first] = serfs as [SerfAgent];
		expect(own.serf.member("s2")?.tags).toEqual(new Map([["of", "s2"]]));
		expect(await first.command("members", "-tag", "of=disco")).toContain("disco");
		await first.command("tags", "-set", "colour=red");
		await eventually("its new tag", () => own.serf.member("s1")?.tags.get("colour") === "red");
		own.serf.setTags(new Map([["of", "changed"]]));
		await eventually("our new tag", async () =>
			(await first.command("members", "-tag", "of=changed")).includes("disco"),
		);
	});

	it("both sides receive bursts of 100 events exactly once", async () => {
		const [first, second] = serfs as [SerfAgent, SerfAgent];
		const names = Array.from({ length: 100 }, (_, at) => `burst-${at}`);
		const fire = (name: string) => first.command("event", "-coalesce=false", name, "payload");
		for (let at = 0; at < names.length; at += 10) await Promise.all(names.slice(at, at + 10).map(fire));
		await eventually(
			"100 events here",
			() => new Set(own.heard().filter((name) => names.includes(name))).size === 100,
			exchangeMs,
		);
		expect(own.heard().filter((name) => names.includes(name))).toHaveLength(100);
		for (let at = 0; at < 100; at++) own.serf.fire(`ours-${at}`, bytes("x"));
		await eventually("100 events there", () => count(second.monitor(), /Name: "ours-\d+"/g) >= 100, exchangeMs);
		expect(count(second.monitor(), /Name: "ours-\d+"/g)).toBe(100);
	});

	it("queries work in both directions, with acknowledgements, responses, filters and relays", async () => {
		const [first] = serfs as [SerfAgent];
		const all = await own.serf.query("uptime", bytes(""), { ack: true, relayFactor: 2 });
		expect([...all.acks].sort()).toEqual(["disco", "s1", "s2", "s3"]);

		const responses = new Map(all.responses.map(({ from, payload }) => [from, text(payload).trim()]));
		expect(responses).toEqual(
			new Map([
				["disco", "up here"],
				["s1", "up"],
				["s2", "up"],
				["s3", "up"],
			]),
		);

		const some = await own.serf.query("uptime", bytes(""), { ack: true, nodes: ["s2", "disco"] });
		expect([...some.acks].sort()).toEqual(["disco", "s2"]);
		const tagged = await own.serf.query("uptime", bytes(""), { ack: true, tags: new Map([["of", "^s[13]$"]]) });
		expect([...tagged.acks].sort()).toEqual(["s1", "s3"]);

		const asked = await first.command("query", "-timeout=3s", "-relay-factor=2", "-node=disco", "uptime");
		expect(asked).toContain("Response from 'disco': up here");
		expect(asked).toContain("Total Acks: 1");
		expect(await first.command("reachability")).toContain("Successfully contacted all live nodes");
	});

	it("a member whose name is in use is told so by the others, and the first one keeps the name", async () => {
		const [first] = serfs as [SerfAgent];
		const second = await startOwn("disco", `${network}.8`, { join: first.host });
		try {
			await eventually("it is told to end", () => second.hasToEnd(), 60_000);
			expect(own.hasToEnd()).toBe(false);
			expect(await first.command("members", "-name=disco")).toContain(`${network}.9`);
		} finally {
			await second.serf.close();
		}
	});

	it("a killed serf agent fails, and is alive again after a restart", async () => {
		const third = serfs.pop() as SerfAgent;
		await third.stop("SIGKILL");
		await eventually("we see it fail", () => own.statusOf("s3") === "failed", 60_000);
		await everybodySees("s3", "failed");
		serfs.push(await startSerf("s3", `${network}.3`, { join: `${network}.9` }));
		await eventually("we see it again", () => own.statusOf("s3") === "alive");
		await everybodySees("s3", "alive");
	});

	it("leave of our member and force-leave of a failed one are seen by all", async () => {
		// For many rounds of probes, only the killed member fails, and no member has to refute a suspicion.
		await eventually("the probes", () => own.serf.swim.prober.probes >= 60, 60_000);
		const failed = own.events.flatMap((event) => (event.kind === "failed" ? [event.member.name] : []));
		expect([failed, own.serf.swim.members.refutations]).toEqual([["s3"], 0]);

		const third = serfs.pop() as SerfAgent;
		await third.stop("SIGKILL");
		await eventually("we see it fail", () => own.statusOf("s3") === "failed", 60_000);
		await own.serf.forceLeave("s3", false);
		expect(own.statusOf("s3")).toBe("left");

		await everybodySees("s3", "left");
		await serfs[0]?.command("force-leave", "-prune", "s3");
		await eventually("their force-leave reaches us", () => own.statusOf("s3") === undefined);

		const [first, second] = serfs as [SerfAgent, SerfAgent];
		await second.command("leave");
		await eventually("we see it leave", () => own.statusOf("s2") === "left");
		expect(own.events.some((event) => event.kind === "failed" && event.member.name === "s2")).toBe(false);

		await second.stop();
		serfs = [first];
		expect(own.serf.swim.members.refutations).toBe(0);
		expect(first.log()).not.toContain("Refuting");
		expect(first.log()).not.toMatch(/Suspect disco/);

		await own.serf.leave();
		await own.serf.close();
		await everybodySees("disco", "left");
		own = await startOwn("disco", `${network}.9`, { join: first.host });
		await everybodySees("disco", "alive");
	});
});

describe("lost packets", () => {
	it("if packets of one member are lost, others probe it for us; if all are lost, streams do", async () => {
		const first = await startSerf("s1", `${network}.11`);
		const second = await startSerf("s2", `${network}.12`, { join: first.host });
		let drops: readonly string[] = [second.host];
		const own = await startOwn("disco", `${network}.19`, {
			join: first.host,
			drops: ({ host }) => drops.includes(host),
			swim: { probeIntervalMs: 500, probeTimeoutMs: 200, suspicionMult: 2, suspicionMaxTimeoutMult: 1 },
		});

		try {
			const probesOf = (name: string) => own.serf.swim.members.list.get(name)?.status;
			await eventually("both are there", () => own.statusOf("s1") === "alive" && own.statusOf("s2") === "alive");
			// Its direct pings are lost. Without indirect ones, it would fail after 500 ms of probing and 1 s of suspicion.
			await expectNoFailures(own, 6_000);
			expect(probesOf("s2")).not.toBe("dead");
			drops = [first.host, second.host];
			await expectNoFailures(own, 6_000);
			expect([probesOf("s1"), probesOf("s2")]).not.toContain("dead");
		} finally {
			await own.serf.close();
			await first.stop();
			await second.stop();
		}
	});
});

/** Asserts that no member fails during this time. */
async function expectNoFailures(own: OwnMember, ms: number): Promise<void> {
	const untilMs = performance.now() + ms;
	await eventually(
		"the time to pass",
		() => {
			expect(own.events.filter(({ kind }) => kind === "failed")).toEqual([]);
			return performance.now() > untilMs;
		},
		ms + 5_000,
	);
}
