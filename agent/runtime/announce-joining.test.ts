import { expect, it } from "vitest";
import { FakeClock } from "../../lib/env/testing/fake-clock.ts";
import type { Tool } from "../../protocol/api/index.ts";
import { announceJoining } from "./announce-joining.ts";

it.each([
	{ name: "serves", Routes: [], endMs: 5_000 },
	{ name: "never loads its routes", Routes: [{ Cause: "not-loaded" }], endMs: 60_000 },
	{ name: "does not exist", Routes: undefined, endMs: 60_000 },
])("a machine whose balancer $name stops joining", ({ Routes, endMs }) => {
	const clock = new FakeClock();
	const startMs = clock.monotonicMs();
	const tags = new Map<number, string | undefined>();

	announceJoining({
		setTag: (_name, value) => tags.set(clock.monotonicMs() - startMs, value),
		tools: () => [{ Node: "n1", Ready: true, Routes } as unknown as Tool],
		clock,
	});
	while (clock.runNext());
	expect(Object.fromEntries(tags)).toStrictEqual({ 0: "1", [endMs]: undefined });
});
