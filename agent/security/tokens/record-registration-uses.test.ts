import { expect, it } from "vitest";
import type { LocalAgent } from "../../local/index.ts";
import { compilePermissions, createPermissionsObserver, parsePolicy, UseLog } from "../policy/index.ts";
import { recordRegistrationUses } from "./record-registration-uses.ts";

it("notes registrations that their tokens may not write", async () => {
	const uses = new UseLog();
	const observe = createPermissionsObserver(uses, true);
	const rules = new Map([["web-token", 'service "web" { policy = "write" }']]);
	const getPermissions = (secret: string) =>
		observe({
			accessorId: secret,
			permissions: compilePermissions([parsePolicy(rules.get(secret) ?? "", "")], "deny"),
		});
	const service = (name: string, token: string, source = "api") => ({ content: { service: name }, token, source });
	const check = (serviceId: string) => ({ current: { serviceId }, token: "", source: "api" });
	const local = {
		services: () =>
			new Map([
				["1", service("web", "web-token")],
				["2", service("db", "")],
				["3", service("old cache", "", "file")],
			]),
		checks: () => new Map([["disk", check("")]]),
	} as unknown as LocalAgent;
	const tokens = { forRequests: () => "anonymous", forFileRegistrations: () => "files" };

	await recordRegistrationUses(local, { permissions: { getPermissions }, tokens, nodeName: "n1" });
	expect(uses.list()).toMatchObject([
		{
			accessorId: "anonymous",
			uses: [
				{ permission: "service:write", names: ["db"] },
				{ permission: "node:write", names: ["n1"] },
			],
		},
		{ accessorId: "files", uses: [{ permission: "service:write", names: ["old cache"] }] },
	]);
});
