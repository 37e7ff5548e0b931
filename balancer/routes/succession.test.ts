import { expect, test } from "vitest";
import { afterRemoval, recordStandbys, withStandbys } from "./succession.ts";
import { claimFor } from "./testing/claims.ts";

test("a record forgets only the oldest of more than 100 standbys that have gone", () => {
	const Standbys = Array.from({ length: 102 }, (_, number) => `${number}@m2`);
	const Primary = { Node: "m1", Name: "db", IsContainer: true };
	const owner = { Service: "db", Address: "tcp://db.internal:5432", Primary, Standbys };

	expect(withStandbys(owner, ["db@m1", "0@m2"])).toBe(owner);
	expect(withStandbys(owner, ["0@m2", "new@m2"]).Standbys).toEqual(["0@m2", ...Standbys.slice(2), "new@m2"]);
});

const unpinned = { Service: "db", Address: "tcp://db.internal:5432" };
const pinned = (IsContainer: boolean) => ({ ...unpinned, Primary: { Node: "m1", Name: "a", IsContainer } });

/** Returns the claim of the container `NAME@NODE`, or of the program `NAME@NODE@host`. */
function claim(title: string) {
	const [ID = "", Node = "", kind] = title.split("@");
	return claimFor(
		unpinned.Address,
		{},
		{ Node, ID, Meta: kind === "host" ? {} : { disco_container: `${Node}:${ID}` } },
	);
}

test.each([
	["a container", pinned(true), ["a@m1", "b@m1", "c@m2", "d@m1@host"], ["c@m2", "d@m1"]],
	["a program", pinned(false), ["a@m1@host", "b@m1"], ["b@m1"]],
	["a removed container", { ...pinned(true), IsPrimaryRemoved: true as const }, ["c@m2"], undefined],
	["missing", unpinned, ["c@m2"], undefined],
])("records the standbys of a primary that is %s", (_, owner, titles, standbys) => {
	expect(recordStandbys(owner, titles.map(claim)).Standbys).toEqual(standbys);
});

test("a record without a primary gets no standbys", () => {
	expect(withStandbys(unpinned, ["c@m2"])).toBe(unpinned);
});

test("the removal of the primary frees the name only if it had no standby", () => {
	const owner = { ...pinned(true), Standbys: ["c@m2"] };
	expect(afterRemoval(owner)).toEqual({ ...owner, IsPrimaryRemoved: true });
	expect(afterRemoval(pinned(true))).toEqual(unpinned);
});
