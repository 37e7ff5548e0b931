import { expect, it } from "vitest";
import { parseServerMember } from "./server-member.ts";

it.each([
	["1.14.4:0.9.0:disco", { engine: "raft" }],
	["1.14.4:a1b2c3d4", { engine: "consul" }],
])("reads the build %s", (build, expected) => {
	const tags = { role: "consul", dc: "dc1", id: "id", port: "8300", vsn: "2", build };
	const member = parseServerMember({ name: "s1", address: "10.0.0.1", status: "alive", tags });
	expect(member).toMatchObject({ version: "1.14.4", ...expected });
});
