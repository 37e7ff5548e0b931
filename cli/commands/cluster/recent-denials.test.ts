import { expect, it } from "vitest";
import type { AclToken } from "../../../client/index.ts";
import { describeRecentDenials } from "./recent-denials.ts";

const use = (Permission: string, seen: Readonly<Record<string, number>>) => ({
	Permission,
	Names: Object.keys(seen),
	HasMore: false,
	SecondsAgo: Object.values(seen),
});

it("names what happens without a rule now, by whom, and nothing that has ended", () => {
	const tokens = [{ AccessorID: "1", Description: "Anonymous\nToken" }] as unknown as readonly AclToken[];
	const uses = [
		{
			AccessorID: "1",
			Address: "10.0.0.1",
			Uses: [
				use("key:write", { old: 900, a: 30, b: 5, c: 60, d: 61 }),
				use("service:write", { web: 4_000 }),
				use("operator:read", { "": 7 }),
			],
		},
		{ AccessorID: "2", Uses: [use("node:read", { n1: 0 })] },
		{ AccessorID: "3", Uses: [use("node:read", { n1: 361 })] },
	];

	expect(describeRecentDenials(uses, tokens)).toEqual([
		'Anonymous Token from 10.0.0.1: key:write on "b", "a", "c" and 1 more, 5 s ago',
		"Anonymous Token from 10.0.0.1: operator:read, 7 s ago",
		'token 2: node:read on "n1", 0 s ago',
	]);

	const many = Array.from({ length: 12 }, (_, at) => ({ AccessorID: `${at}`, Uses: [use("node:read", { n1: 0 })] }));
	expect(describeRecentDenials(many, []).slice(9)).toEqual(['token 9: node:read on "n1", 0 s ago', "and 2 more"]);
});
