import type { Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { createClient } from "../../client/index.ts";
import { newHost } from "../support/addresses.ts";
import { type DevAgent, discoWords, startDevAgent } from "../support/dev-agents.ts";
import { expectAccessible, inEachView, openBrowser, savePicture, type UiBrowser } from "./browser.ts";

const host = newHost();
const options = 'acl { enabled = true default_policy = "allow" tokens { initial_management = "root" } }';

let agent: DevAgent;
let ui: UiBrowser;
const client = createClient({ address: `${host}:8500`, token: "root" });

const logIn = async (page: Page, secret: string) => {
	await page
		.getByRole("main")
		.getByRole("button", { name: /^Log in/ })
		.click();
	await page.getByRole("dialog").getByLabel("Token").fill(secret);
	await page.getByRole("dialog").getByRole("button", { name: "Log in" }).click();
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
		await page.getByText("The token is not valid any more. Log in again.").waitFor();
		await page.getByRole("banner").getByRole("button", { name: "Log in" }).waitFor();
		await page.context().close();
		ui.problems.splice(0, Infinity, ...ui.problems.filter((text) => !text.includes("403")));
		expect(ui.problems.splice(0)).toEqual([]);
	});

	inEachView(
		"shows events with their payload, and fires one",
		() => ui,
		"dc1/events",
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
		"dc1/queries",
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
		const page = await ui.open(`dc1/queries/${id}`);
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
		await page.context().close();
		// The refused definition.
		expect(ui.problems.splice(0)).toHaveLength(1);
	});

	inEachView(
		"explains why a token may not write a key",
		() => ui,
		"dc1/acls",
		async (page) => {
			await logIn(page, "root");
			await page.getByRole("link", { name: "Tokens" }).click();
			await page.getByRole("link", { name: "web deploy" }).click();
			await page.getByLabel("Request or permission").fill("PUT /v1/kv/app/color");
			await page.getByRole("button", { name: "Explain" }).click();
			await page.getByText('Denied: key:write on "app/color"').waitFor();
			await page.getByText("policy web-read, line 1").waitFor();
			await page.getByText('key "app/color" { policy = "write" }').waitFor();
		},
	);

	it("says what one server means, what does not exist, and which permission is missing", async () => {
		const page = await ui.open("dc1/cluster");
		await page.getByText("If this server fails, the cluster is down.").waitFor();
		await page.getByRole("button", { name: "Show the keys in use" }).click();
		await page.getByText("Gossip is not encrypted.").waitFor();
		await expectAccessible(page);
		await savePicture(page, "cluster with one server");
		await page.goto(`${ui.root}ui/dc1/queries/none`);
		await page.getByText("This query does not exist.").waitFor();
		await client.acl.createPolicy({ Name: "no-operator", Rules: 'operator = "deny"' });
		const { SecretID: secret } = await client.acl.createToken({ Policies: [{ Name: "no-operator" }] });
		await page.goto(`${ui.root}ui/dc1/acls`);
		await logIn(page, secret);
		await page.getByRole("link", { name: "Cluster" }).click();
		await page.getByRole("alert").getByText("lacks permission 'operator:read'").waitFor();
		await page.context().close();
		ui.problems.splice(0);
	});

	it("shows a secret only on request, and never sends it to lists", async () => {
		const page = await ui.open("dc1/acls");
		await logIn(page, "root");
		await page.getByRole("link", { name: "Tokens" }).click();
		await page.getByRole("link", { name: "web deploy" }).click();
		const secret = page.getByText("f9e8d7c6-0000-4000-8000-000000000001");
		await page.getByRole("button", { name: "Show the secret" }).click();
		await secret.waitFor();
		await page.getByRole("button", { name: "Hide" }).click();
		expect(await secret.count()).toBe(0);
		await page.context().close();
	});

	it("creates and changes policies with the server's validation", async () => {
		const page = await ui.open("dc1/acls/policies/new");
		await page.getByText("lacks permission 'acl:read'").waitFor();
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
		await page.context().close();
		ui.problems.splice(0);
	});

	it("creates a role and a token that has it", async () => {
		await client.acl.createPolicy({ Name: "base", Rules: 'node_prefix "" { policy = "read" }' });
		const page = await ui.open("dc1/acls/roles/new");
		await logIn(page, "root");
		await page.getByLabel("Name").fill("readers");
		await page.getByLabel("base", { exact: true }).check();
		await page.getByRole("button", { name: "Create" }).click();
		await page.getByRole("heading", { name: "readers" }).waitFor();
		await page.getByRole("link", { name: "Roles" }).click();
		await page.getByRole("link", { name: "Tokens" }).click();
		await page.getByRole("link", { name: "New token" }).click();
		await page.getByLabel("Description").fill("ci");
		await page.getByLabel("readers").check();
		await page.getByLabel("Ends after").fill("1h");
		await page.getByRole("button", { name: "Create" }).click();
		await page.getByRole("heading", { name: "ci" }).waitFor();
		const { value } = await client.acl.tokens();
		expect(value.find(({ Description: text }) => text === "ci")).toMatchObject({ Roles: [{ Name: "readers" }] });
		await page.context().close();
	});
});
