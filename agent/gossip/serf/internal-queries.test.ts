import { expect, it } from "vitest";
import { FakeClock } from "../../../lib/env/testing/index.ts";
import { InternalQueries, type InternalQueryDependencies } from "./internal-queries.ts";
import type { QueryOptions } from "./query.ts";

const timeoutMs = 3_000;

it("resends a query to members that have not replied after half of its timeout", async () => {
	const clock = new FakeClock();
	const asked: QueryOptions[] = [];
	const warnings: string[] = [];

	const queries = new InternalQueries({
		members: () => ["n1", "n2", "n3"].map((name) => ({ name, status: "alive" })),
		sendQuery: async (_: string, __: Uint8Array, options: QueryOptions) => {
			asked.push(options);
			const answering = asked.length === 1 ? ["n1"] : ["n1", "n2"];
			for (const from of answering) options.onResponse?.({ from, payload: Uint8Array.of() });
			await new Promise<void>((resolve) => void clock.after(options.timeoutMs ?? 0, resolve));
			return { acks: [], responses: [] };
		},
		queryTimeoutMs: () => timeoutMs,
		clock,
		logger: { warn: (text: string) => void warnings.push(text) },
	} as unknown as InternalQueryDependencies);

	const report = queries.keys("list-keys", undefined, {});
	await clock.advanceAsync(timeoutMs / 2);
	expect(asked.map(({ nodes }) => nodes)).toEqual([undefined, ["n2", "n3"]]);

	await clock.advanceAsync(timeoutMs / 2);
	expect(await report).toMatchObject({ memberCount: 3, responseCount: 2 });
	expect(warnings).toEqual(["no response to _serf_list-keys from n3"]);
});
