import { expect, it } from "vitest";
import { incarnationTags, withoutOtherIncarnations } from "./incarnation.ts";

const server = (name: string, dc: string, incarnation: number, status = "alive") => ({
	name,
	status,
	tags: { role: "consul", dc, ...incarnationTags(incarnation) },
});

it("keeps the own incarnation of this datacenter, and the newest one of each other", () => {
	const members = [
		...[server("self", "dc1", 5), server("old", "dc1", 0), server("newer", "dc1", 9), server("peer", "dc1", 5)],
		...[server("lost", "dc2", 0), server("restored", "dc2", 7, "failed")],
		...[server("kept", "dc3", 0), server("tried", "dc3", 8, "left")],
	];
	expect(withoutOtherIncarnations(members).map(({ name }) => name)).toEqual(["self", "peer", "restored", "kept"]);
});
