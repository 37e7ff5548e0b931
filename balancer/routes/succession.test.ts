import { expect, test } from "vitest";
import { withStandbys } from "./succession.ts";

test("a record forgets only the oldest of more than 100 standbys that have gone", () => {
	const Standbys = Array.from({ length: 102 }, (_, number) => `${number}@m2`);
	const Primary = { Node: "m1", Name: "db", IsContainer: true };
	const owner = { Service: "db", Address: "tcp://db.internal:5432", Primary, Standbys };

	expect(withStandbys(owner, ["db@m1", "0@m2"])).toBe(owner);
	expect(withStandbys(owner, ["0@m2", "new@m2"]).Standbys).toEqual(["0@m2", ...Standbys.slice(2), "new@m2"]);
});
