import { expect, it } from "vitest";
import { Cluster, voterConfiguration } from "./testing/cluster.ts";

it("does not count a voter that has moved and the empty server at its former address as two voters", () => {
	const cluster = new Cluster();
	cluster.bootstrap(voterConfiguration("a", "b", "c", "d", "e"));
	// c is off, and may have the newest entries. b answers at its address.
	cluster.crash("c");
	cluster.boot("c", cluster.node("b").stored, "b");
	for (const id of ["b", "d", "e"]) cluster.wipe(id);
	cluster.timeout("a");
	cluster.deliver();
	expect(cluster.leaders).toEqual([]);
});
