import { afterEach, expect, test } from "vitest";
import { agent, closeAgents, put } from "../../../http/testing/test-agent.ts";
import { allowAll, compilePermissions, parsePolicy } from "../../policy/index.ts";

afterEach(closeAgents);

const onlyWeb = compilePermissions([parsePolicy('service "web" { policy = "write" }', "")], "deny");
const node = { Node: "x", Address: "10.0.0.1" };
const check = (CheckID: string, ServiceID = "web") => ({
	Node: "x",
	CheckID,
	Name: "c",
	ServiceID,
	ServiceName: "web",
});
const register = (fields: object) => ["catalog/register", { ...node, SkipNodeUpdate: true, ...fields }] as const;
const txn = (operation: object) => ["txn", [operation]] as const;

// The catalog ignores the case of IDs, so the rules must too.
test.each([
	[...register({ Service: { ID: "DB", Service: "web" } }), 403],
	[...register({ Check: check("db-alive") }), 403],
	[...register({ Check: check("DB-ALIVE") }), 403],
	[...txn({ Service: { Verb: "set", Node: "x", Service: { ID: "DB", Service: "web" } } }), 409],
	[...txn({ Service: { Verb: "delete", Node: "x", Service: { ID: "DB", Service: "web" } } }), 409],
	[...txn({ Check: { Verb: "set", Check: check("DB-ALIVE") } }), 409],
	[...txn({ Check: { Verb: "delete", Check: check("db-alive", "db") } }), 409],
	[...txn({ Check: { Verb: "set", Check: check("new", "DB") } }), 409],
	[...register({ Service: { ID: "WEB", Service: "web" }, Check: check("WEB-ALIVE", "WEB") }), 200],
	[...txn({ Check: { Verb: "set", Check: check("web-alive") } }), 200],
])("a token for web cannot change db: %s %j", async (path, body, status) => {
	const getPermissions = (accessorId: string) => ({
		accessorId,
		permissions: accessorId === "root" ? allowAll : onlyWeb,
	});
	const { base } = await agent({}, { permissions: { getPermissions } });
	for (const Service of ["web", "db"])
		await put(`${base}/v1/catalog/register?token=root`, {
			...node,
			Service: { Service },
			Check: check(`${Service}-alive`, Service),
		});
	const readDb = async () => (await fetch(`${base}/v1/health/service/db?token=root`)).text();
	const before = await readDb();

	expect((await put(`${base}/v1/${path}?token=web`, body)).status).toBe(status);
	expect(await readDb()).toBe(before);
});
