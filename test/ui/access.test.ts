import type { Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { createClient } from "../../client/index.ts";
import { newHost } from "../support/addresses.ts";
import { type DevAgent, discoWords, startDevAgent } from "../support/dev-agents.ts";
import {
	expectAccessible,
	expectAccessibleIfLong,
	expectTitle,
	inEachView,
	openBrowser,
	savePicture,
	type UiBrowser,
} from "./browser.ts";

const host = newHost();
const options =
	'acl { enabled = true default_policy = "deny" tokens { initial_management = "root" agent = "root" dns = "root" } }';

let agent: DevAgent;
let ui: UiBrowser;
const client = createClient({ address: `${host}:8500`, token: "root" });

const logIn = async (page: Page, secret: string) => {
	await page.getByLabel("Token", { exact: true }).fill(secret);
	await page.getByRole("button", { name: "Log in", exact: true }).click();
};

describe("events, queries and access in Chromium", () => {
	beforeAll(async () => {
		agent = await startDevAgent(discoWords, host, ["-hcl", options]);
		await client.acl.createPolicy({ Name: "web-read", Rules: 'key_prefix "app/" { policy = "read" }' });
		await client.acl.createToken({
			Description: "web deploy",
			SecretID: "f9e8d7c6-0000-4000-8000-000000000001",
			Policies: [{ Name: "web-read" }],
		});
		await client.catalog.register({
			Node: "db-1",
			Address: "10.0.0.7",
			Service: { ID: "db-1", Service: "db", Port: 5432 },
		});
		await client.event.fire("deploy", { payload: "version 7" });
		ui = await openBrowser(host);
	});
	afterAll(async () => {
		await ui?.close();
		client.close();
		await agent?.stop();
	});

	it("logs in with the token after the #, and forgets one that was deleted", async () => {
		const { AccessorID: id, SecretID: secret } = await client.acl.createToken({ Description: "for an hour" });
		const page = await ui.open(`dc1/services#token=${secret}`);
		await page.getByRole("banner").getByText("for an hour").first().waitFor();
		expect(page.url()).toMatch(/services$/);
		await client.acl.deleteToken(id);
		await page.reload();
		await page.getByText("The token is no longer valid. Log in again.").waitFor();
		await page.getByRole("heading", { name: "Log in to disco" }).waitFor();
		await ui.leave("403");
	});

	it("shows a login instead of an all-clear to a visitor without a token", async () => {
		const page = await ui.open("");
		await page.getByRole("heading", { name: "Where do I get a token?" }).waitFor();
		await expectTitle(page, "Log in · disco");
		await page.getByLabel("Token", { exact: true }).fill("f9e8d7c6-0000-4000-8000-000000000002");
		await page.keyboard.press("Enter");
		await page.getByRole("alert").getByText("This token was not found.").waitFor();
		await expectAccessible(page);
		await page.getByRole("button", { name: "Continue without a token" }).click();
		await page.getByRole("heading", { name: "Log in to see the full status" }).waitFor();
		await page.getByRole("main").getByRole("button", { name: "Log in" }).click();
		await logIn(page, "f9e8d7c6-0000-4000-8000-000000000001");
		await page.getByRole("heading", { name: "This token sees only part of the status" }).waitFor();
		await page.getByRole("link", { name: "Cluster" }).click();
		await page.getByRole("alert").getByText("You need a token with operator:read to see this.").waitFor();
		await page.getByRole("button", { name: "Log in with another token" }).click();
		await logIn(page, "root");
		await page.getByRole("link", { name: "Overview" }).click();
		await page.getByRole("heading", { name: "Everything is healthy" }).waitFor();
		await ui.leave("403");
	});

	inEachView(
		"shows events with their payload, and fires one",
		() => ui,
		"dc1/events#token=root",
		async (page, { name }) => {
			await page
				.getByRole("row", { name: /deploy version 7/ })
				.first()
				.waitFor();
			await page.keyboard.press("n");
			const event = `restart-${name.replaceAll(/\W+/g, "-")}`;
			await page.getByLabel("Name", { exact: true }).fill(event);
			await page.getByLabel("Payload", { exact: true }).fill("<b>now</b>");
			await page.getByRole("button", { name: "Fire", exact: true }).click();
			await page.getByRole("row", { name: `${event} <b>now</b>` }).waitFor();
			const { value } = await client.event.list({ name: event });
			expect(value.map(({ Payload: payload }) => atob(payload ?? ""))).toEqual(["<b>now</b>"]);
		},
	);

	inEachView(
		"creates a prepared query, and shows what it returns over HTTP and DNS",
		() => ui,
		"dc1/queries#token=root",
		async (page, { name }) => {
			const query = `db-${name.replaceAll(/\W+/g, "-")}`;
			await page.getByRole("link", { name: "New query" }).click();
			await page.getByLabel("Name", { exact: true }).fill(query);
			await page.getByLabel("Service", { exact: true }).fill("db");
			await page.getByLabel("DNS TTL").fill("10s");
			await page.getByRole("button", { name: "Create" }).click();
			await page.getByRole("heading", { name: query }).waitFor();
			await page.getByRole("button", { name: "Execute" }).click();
			await page.getByText("1 instance of db").waitFor();
			await page.getByText("10 IN SRV 1 1 5432 db-1.node.dc1.consul.").waitFor();
			const { value } = await client.preparedQuery.execute(query);
			expect(value.Nodes.map(({ Service: { ID: id } }) => id)).toEqual(["db-1"]);
		},
	);

	it("changes and deletes a query, and takes the deletion back", async () => {
		const id = await client.preparedQuery.create({ Name: "old", Service: { Service: "db" } });
		const page = await ui.open(`dc1/queries/${id}#token=root`);
		await page.getByLabel("Service", { exact: true }).fill("web");
		await page.getByLabel("DNS TTL").fill("soon");
		await page.getByRole("button", { name: "Save" }).click();
		await page.getByRole("alert").getByText("Bad DNS TTL 'soon'").waitFor();
		await page.getByLabel("DNS TTL").fill("5s");
		await page.getByRole("button", { name: "Save" }).click();
		await page.getByText("The query was saved.").waitFor();

		expect((await client.preparedQuery.get(id)).value).toMatchObject({
			Service: { Service: "web" },
			DNS: { TTL: "5s" },
		});

		await page.getByRole("button", { name: "Delete…" }).click();
		await page.getByRole("dialog").getByRole("button", { name: "Delete" }).click();
		await page.getByRole("button", { name: "Undo" }).click();
		await page.getByRole("row", { name: /^old web/ }).waitFor();

		// The one problem is the rejected definition.
		expect(ui.problems.splice(0)).toHaveLength(1);
		await ui.leave();
	});

	inEachView(
		"explains why a token may not write a key",
		() => ui,
		"dc1/acls#token=root",
		async (page) => {
			await page.getByRole("link", { name: "Tokens" }).click();
			await page.getByRole("link", { name: "web deploy" }).click();
			await page.getByLabel("Request or permission").fill("PUT /v1/kv/app/color");
			await page.getByRole("button", { name: "Explain" }).click();
			await page.getByText('Denied: key:write on "app/color"').waitFor();
			await page.getByText("policy web-read, line 1").waitFor();
			await page.getByText('key "app/color" { policy = "write" }').waitFor();
		},
	);

	it("says what one server means, and what does not exist", async () => {
		const page = await ui.open("dc1/cluster#token=root");
		await page.getByText("This development agent is the only server.").waitFor();
		await page.getByRole("button", { name: "Show the keys in use" }).click();
		await page.getByText("Gossip is not encrypted.").waitFor();
		await expectAccessibleIfLong(page);
		await savePicture(page, "cluster with one server");
		await page.goto(`${ui.root}ui/dc1/queries/none`);
		await page.getByText("This query does not exist.").waitFor();
		// Like Consul, the agent returns 500 if gossip has no keys.
		await ui.leave("500");
	});

	it("shows a secret only on request, and never sends it to lists", async () => {
		const page = await ui.open("dc1/acls#token=root");
		await page.getByRole("link", { name: "Tokens" }).click();
		await page.getByRole("link", { name: "web deploy" }).click();
		const secret = page.getByText("f9e8d7c6-0000-4000-8000-000000000001");
		await page.getByRole("button", { name: "Show the secret" }).click();
		await secret.waitFor();
		await page.getByRole("button", { name: "Hide" }).click();
		expect(await secret.count()).toBe(0);
		await ui.leave();
	});

	it("creates and changes policies with the server's validation", async () => {
		const page = await ui.open("dc1/acls/policies/new");
		await logIn(page, "root");
		await page.getByLabel("Name").fill("deploy");
		await page.getByLabel("Rules").fill('key "a" { policy = "wrte" }');
		await page.getByRole("button", { name: "Create" }).click();
		await page.getByRole("alert").getByText("wrte").waitFor();
		await expectAccessible(page);
		await savePicture(page, "policy with a mistake");
		await page.getByLabel("Rules").fill('key "a" { policy = "write" }');
		await page.getByRole("button", { name: "Create" }).click();
		await page.getByRole("heading", { name: "deploy" }).waitFor();

		const policies = (await client.acl.policies()).value;
		expect(policies.map(({ Name: name }) => name)).toContain("deploy");
		await ui.leave("Failed to load resource");
	});

	it("creates a role and a token that has it", async () => {
		await client.acl.createPolicy({ Name: "base", Rules: 'node_prefix "" { policy = "read" }' });
		const page = await ui.open("dc1/acls/roles/new#token=root");
		await page.getByLabel("Name").fill("readers");
		await page.getByLabel("base", { exact: true }).check();
		await page.getByRole("button", { name: "Create" }).click();
		await page.getByRole("heading", { name: "readers" }).waitFor();
		await page.getByRole("link", { name: "Roles" }).click();
		await page.getByRole("link", { name: "Tokens" }).click();
		await page.getByRole("link", { name: "New token" }).click();
		await page.getByLabel("Description").fill("ci");
		await page.getByLabel("readers").check();
		await page.getByLabel("Expires after").fill("1h");
		await page.getByRole("button", { name: "Create" }).click();
		await page.getByRole("heading", { name: "ci" }).waitFor();

		const { value } = await client.acl.tokens();
		expect(value.find(({ Description: text }) => text === "ci")).toMatchObject({ Roles: [{ Name: "readers" }] });
		await ui.leave();
	});
});
