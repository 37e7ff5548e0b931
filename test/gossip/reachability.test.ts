import { describe, expect, it } from "vitest";
import type { AgentReachability } from "../../client/index.ts";
import { program, startAgent, temporaryDir } from "../agent/support.ts";
import { newNetwork } from "../support/addresses.ts";
import { eventually, outcome } from "../support/programs.ts";
import { startOwn, startSerf } from "./pool.ts";

const network = newNetwork();

describe("disco reachability", () => {
	it("real serf members acknowledge; a member that does not receive datagrams is named with an explanation", async () => {
		// Do not use -dev, because its probes time out before a reply can arrive over a stream.
		const agent = await startAgent(`${network}.9`, { dir: temporaryDir() });
		const serf = await startSerf("s1", `${network}.1`);
		let isDeaf = false;
		const deaf = await startOwn("deaf", `${network}.2`, { join: serf.host, drops: () => isDeaf });
		const reachability = (...args: readonly string[]) =>
			outcome(process.execPath, [program, "reachability", `-http-addr=${agent.httpAddress}`, ...args]);
		try {
			await agent.client.agent.join(`${serf.host}:7946`);
			// A query can be lost on a busy machine. It is enough if all members reply to one of the attempts.
			await eventually("everybody acknowledges", async () => {
				const { exitCode, stdout } = await reachability("-verbose", "-timeout=2s");
				expect(stdout).toMatch(new RegExp(String.raw` {2}s1 {2}${network}.1:7946 {2}[\d.]+ ms\n`));
				expect(stdout).toMatch(/ms\n3 of 3 live members acknowledged\.\n$/);
				expect(exitCode).toBe(0);
				return true;
			});

			// Other members still reach it over streams, so it is not marked as failed.
			isDeaf = true;
			await eventually("the deaf one is named", async () => {
				const { exitCode, stdout } = await reachability("-timeout=2s");
				expect(stdout).toMatch(/^2 of 3 live members acknowledged\.\n/);
				expect(stdout).toMatch(
					new RegExp(
						String.raw`No acknowledgement from:\n {2}deaf {2}${network}.2:7946\n[\s\S]* allows TCP but not UDP`,
					),
				);
				expect(exitCode).toBe(2);

				const told = await reachability("-timeout=2s", "-format=json");
				const { Members, Unknown } = JSON.parse(told.stdout) as AgentReachability;
				expect(Members.map(({ Name, Status, AckMs }) => [Name, Status, AckMs])).toEqual([
					["deaf", 1, null],
					["n1", 1, expect.any(Number)],
					["s1", 1, expect.any(Number)],
				]);
				expect([told.exitCode, Unknown]).toEqual([2, []]);

				return true;
			});

			const late = await reachability("-timeout=6m");
			expect([late.exitCode, late.stderr]).toEqual([1, expect.stringContaining("up to 5m")]);
			const wan = await reachability("-wan", "-timeout=1s", "-verbose");
			expect(wan.stdout).toMatch(new RegExp(String.raw`n1\.dc1 {2}${network}.9:8302 {2}[\d.]+ ms\n1 of 1 live`));
		} finally {
			await deaf.serf.close();
			await serf.stop();
			await agent.kill("SIGKILL");
		}
	});
});
