import { expect, test } from "vitest";
import { askersMachine } from "./listening.ts";

test.each([
	[["127.0.0.1", "unix:///run/disco"], 8500, true],
	[["127.0.0.1", "0.0.0.0"], 8500, false],
	[["10.255.255.254"], 8500, false],
	[["0.0.0.0"], -1, true],
])("an interface on %j with the port %i gets bridge addresses: %s", (addresses, port, isLocal) => {
	const interfaces = [
		{ addresses: ["::1"], port: 8600 },
		{ addresses, port },
	];
	const machine = askersMachine({ nodeName: "n1", datacenter: "dc1" } as never, interfaces as never);
	expect(machine).toEqual(isLocal ? { node: "n1", datacenter: "dc1" } : undefined);
});
