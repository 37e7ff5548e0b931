import { expect, it } from "vitest";
import { Callers } from "./callers.ts";

it("an address has only the permissions of the running container that got it last", async () => {
	const callers = new Callers((address) => address.startsWith("172."));
	const inspect = callers.wrapServiceSource(async () => ({ services: [], warnings: [] })) as (
		container: unknown,
	) => unknown;
	const addresses = { bridge: "172.17.0.2", macvlan: "192.0.2.1" };
	for (const id of ["old", "new", "gone"]) await inspect({ id, name: id, labels: {}, addresses, addresses6: {} });

	expect(callers.retainRunning([{ id: "old" }, { id: "new" }] as never)).toMatchObject([
		{ name: "old", addresses: [] },
		{ name: "new", addresses: ["172.17.0.2"] },
	]);
});
