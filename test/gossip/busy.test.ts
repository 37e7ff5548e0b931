import { describe, expect, it } from "vitest";
import { startAgent, temporaryDir } from "../agent/support.ts";
import { newNetwork } from "../support/addresses.ts";
import { type Background, eventually } from "../support/programs.ts";
import { changeForever, fillWithLargeResponses, requestForever } from "./busy.ts";
import { startSerf } from "./pool.ts";

const network = newNetwork();

/** The number of probes to observe. The agent needs a dedicated CPU for this (test/suites.json). */
const probeCount = 12;
const responseBytesMin = 25_000_000;
const responsesMsMax = 90_000;

describe("an agent whose HTTP server continuously encodes 31 MB responses", () => {
	it("keeps gossip's schedule, so that its probes succeed and no member suspects it", async () => {
		const serf = await startSerf("s1", `${network}.1`);
		const other = await startSerf("s2", `${network}.2`, { join: serf.host });
		const agent = await startAgent(`${network}.9`, { dir: temporaryDir(), args: ["-log-level=info"] });
		let clients: readonly Background[] = [];

		/** Returns the number of failures so far, as the agent and the other members report them. */
		const state = async () => {
			const { Gauges } = await agent.client.agent.metrics();
			const of = (name: string) => Gauges.find(({ Name }) => Name.endsWith(`.memberlist.${name}`))?.Value ?? Number.NaN;
			const accusations = [
				...[serf, other].flatMap(({ log }) => log().match(/Suspect n1 .*/g) ?? []),
				...(agent.output().match(/suspect s\d has failed/g) ?? []),
			];

			return {
				probes: of("probes"),
				missed: of("probes_failed") + of("refutations") + accusations.length,
				answers: clients.map(
					({ output }) =>
						output()
							.split("\n")
							.filter((size) => Number(size) > 0).length,
				),
			};
		};

		try {
			const questions = await fillWithLargeResponses(agent);
			await agent.client.agent.join(`${serf.host}:7946`);
			for (const one of [serf, other])
				await eventually(`${one.name} sees it`, async () => (await one.statusOf("n1")) === "alive");
			clients = [...requestForever(questions), changeForever(agent)];
			await eventually(
				"an answer to each client",
				async () => (await state()).answers.slice(0, 4).every((count) => count > 0),
				responsesMsMax,
			);
			const before = await state();
			const after = await eventually(
				"its probes, and an answer to each client",
				async () => {
					const now = await state();
					const isAnswered = now.answers.slice(0, 4).every((count, at) => count > (before.answers[at] ?? 0));
					return isAnswered && now.probes >= before.probes + probeCount ? now : undefined;
				},
				responsesMsMax,
			);
			expect(after.missed).toBe(before.missed);
			expect(Math.max(...(clients[0]?.output() ?? "").split("\n").map(Number))).toBeGreaterThan(responseBytesMin);
			for (const one of [serf, other]) expect(one.monitor()).not.toContain("EventMemberFailed");
		} finally {
			for (const client of clients) await client.stop("SIGKILL");
			await agent.kill("SIGKILL");
			for (const one of [serf, other]) await one.stop();
		}
	}, 600_000);
});
