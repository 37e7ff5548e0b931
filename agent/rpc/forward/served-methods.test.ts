import { expect, it } from "vitest";
import { startServer } from "../../datacenter/testing/test-server.ts";
import { openToAll } from "../../endpoints/index.ts";
import { methods } from "../wire/methods.ts";
import { createServedMethods } from "./served-methods.ts";

it("serves every method that agents call", async () => {
	const { endpoints } = await startServer();
	// Nothing is called, so access control and gossip need not work.
	const present = { acl: {} as never, operator: { keyring: async () => [] } as never };
	const served = createServedMethods(openToAll({ ...endpoints, ...present }), {
		datacenter: "dc1",
		explain: async () => "",
	});
	const names = Object.values(methods).map(({ name }) => name);
	expect(names.filter((name) => !served.has(name))).toEqual([]);
});
