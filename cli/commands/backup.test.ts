import { expect, it } from "vitest";
import { openTerminal, refusal } from "../testing/terminal.ts";

// test/docker/edge-commands.test.ts restores a cluster from an archive.

it("keeps the previous backup if the identity belongs to another cluster than the snapshot", async () => {
	const { disco, home } = await openTerminal();
	await disco("cluster init -prepare -no-profile -node=s1 -bind=127.0.0.1 -data-dir=~/data");
	home.write("backup", "previous");

	expect(await disco("backup -data-dir=~/data ~/backup")).toEqual(refusal("does not belong to the cluster"));
	expect([home.read("backup"), home.list()]).toEqual(["previous", ["backup", "data"]]);
});

it("writes no backup without an identity", async () => {
	const { disco, home } = await openTerminal();
	expect(await disco("backup -data-dir=~/data ~/backup")).toEqual(refusal("identity cannot be read"));
	expect(home.list()).toEqual([]);
});
