import { expect, it } from "vitest";
import { FakeClock } from "../lib/env/testing/index.ts";
import type { Problem } from "../protocol/api/index.ts";
import { trackFirstSeen } from "./first-seen.ts";

const problem = (Since: string) => ({ Code: "route-down", Subject: { Kind: "route", Name: "a" }, Since }) as Problem;

it("keeps the beginning of a problem until a whole status lacks it, or none has had it for long", () => {
	const clock = new FakeClock();
	const dated = trackFirstSeen(clock);
	const since = (time: string) => dated([problem(time)], true)[0]?.Since;
	expect([since("1"), since("2")]).toEqual(["1", "1"]);
	dated([], false);
	expect(since("3")).toBe("1");
	dated([], true);
	expect(since("4")).toBe("4");
	clock.advance(600_000);
	expect(since("5")).toBe("5");
});

it("keeps the beginnings of two tools on one machine apart", () => {
	const dated = trackFirstSeen(new FakeClock());
	const tool = (Advice: string, Since: string) => ({ ...problem(Since), Code: "tool-not-ready", Advice }) as Problem;
	dated([tool("a.cfg", "1")], true);
	expect(dated([tool("a.cfg", "2"), tool("b.cfg", "2")], true).map(({ Since }) => Since)).toEqual(["1", "2"]);
});
