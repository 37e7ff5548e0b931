import { expect, it } from "vitest";
import { Cluster, voterConfiguration } from "./testing/cluster.ts";

it("does not count a voter that has moved and the empty server at its previous address as two voters", () => {
	const cluster = new Cluster();
	cluster.bootstrap(voterConfiguration("a", "b", "c", "d", "e"));
	// c is down and may have the newest entries. b replies at c's address.
	cluster.crash("c");
	cluster.boot("c", cluster.node("b").stored, "b");
	for (const id of ["b", "d", "e"]) cluster.wipe(id);
	cluster.timeout("a");
	cluster.deliver();
	expect(cluster.leaders).toEqual([]);
});
