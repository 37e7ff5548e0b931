import type { Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { createClient } from "../../client/index.ts";
import { uncheckedTokenText } from "../../protocol/api/matched-texts.ts";
import { newHost } from "../support/addresses.ts";
import { type DevAgent, discoWords, startDevAgent } from "../support/dev-agents.ts";
import { openBrowser, type UiBrowser } from "./browser.ts";

const host = newHost();
const options =
	'acl { enabled = true default_policy = "deny" tokens { initial_management = "root" agent = "root" dns = "root" } }';
const writeApp = 'key_prefix "app/" { policy = "write" }';
const tokenCheck = "**/v1/acl/token/self*";

let agent: DevAgent;
let ui: UiBrowser;
const client = createClient({ address: `${host}:8500`, token: "root" });

let userCount = 0;

/** Creates a token that may write the keys below `app/`. */
async function createUser() {
	const Name = `user-${++userCount}`;
	const policy = await client.acl.createPolicy({ Name, Rules: writeApp });
	const { AccessorID, SecretID } = await client.acl.createToken({ Description: Name, Policies: [{ Name }] });
	return {
		name: Name,
		secret: SecretID,
		remove: () => client.acl.deleteToken(AccessorID),
		deny: (key: string) =>
			client.acl.updatePolicy(policy.ID, { Name, Rules: `${writeApp}\nkey "${key}" { policy = "deny" }` }),
	};
}

const button = (page: Page, name: string) => page.getByRole("button", { name, exact: true });
const editor = (page: Page) => page.getByRole("textbox", { name: "Value of app/password" });
const seeLogin = (page: Page) => page.getByRole("heading", { name: "Log in to disco" }).waitFor();
const seeUser = (page: Page, name: string) => page.getByRole("banner").getByText(name).first().waitFor();
const readStorage = (page: Page) => page.evaluate("[sessionStorage, localStorage].flatMap(Object.values)");

async function logIn(page: Page, secret: string, { stays = false } = {}): Promise<void> {
	await page.getByLabel("Token", { exact: true }).fill(secret);
	await page.getByLabel("Stay logged in").setChecked(stays);
	await button(page, "Log in").click();
}

async function logOut(page: Page): Promise<void> {
	await button(page, "Settings").click();
	await button(page, "Log out").click();
	await seeLogin(page);
}

async function typeDraft(page: Page, text: string): Promise<void> {
	await page.getByRole("button", { name: /^Edit/ }).click();
	await editor(page).fill(text);
}

/** Opens a further tab. No tab counts as hidden here. */
async function openTab(path: string): Promise<Page> {
	const tab = await ui.page.context().newPage();
	onTestFinished(() => tab.close());
	await tab.goto(`${ui.root}ui/${path}`);
	return tab;
}

describe("the end of access in Chromium", () => {
	beforeAll(async () => {
		agent = await startDevAgent(discoWords, host, ["-hcl", options]);
		for (const value of ["old-secret", "new-secret"]) await client.kv.put("app/password", value);
		await client.kv.put("app/color", "blue");
		ui = await openBrowser(host);
	});
	afterAll(async () => {
		await ui?.close();
		client.close();
		await agent?.stop();
	});

	it("shows the login page, and keeps nothing, once the token is deleted", async () => {
		const user = await createUser();
		const page = await ui.open(`dc1/kv/app/password/edit#token=${user.secret}`);
		await typeDraft(page, "typed-secret");
		await user.remove();

		await page.getByText("The token is no longer valid. Log in again.").waitFor();
		await seeLogin(page);
		expect(await page.content()).not.toContain("-secret");
		expect(await readStorage(page)).not.toContain(user.secret);

		await logIn(page, "root");
		await page.getByRole("button", { name: /^Show value/ }).waitFor();
		await ui.leave("403");
	});

	it("removes what a narrowed policy forbids from a folder, the tree and an open key", async () => {
		const user = await createUser();
		const page = await ui.open(`dc1/kv/app/#token=${user.secret}`);
		await seeUser(page, user.name);
		const links = page.getByRole("link", { name: "password" });
		await links.nth(1).waitFor();
		await user.deny("app/password");
		await links.first().waitFor({ state: "detached" });

		await page.getByRole("link", { name: "color" }).first().click();
		await page.getByRole("button", { name: /^Show value/ }).click();
		await page.getByText("blue").first().waitFor();
		// The denial alone must remove the value.
		await page.route(tokenCheck, (route) => route.abort());
		await user.deny("app/color");
		await page.getByText("You need a token with key:read to see this.").waitFor();
		expect(await page.content()).not.toContain("blue");
		await ui.leave("403", "ERR_FAILED");
	});

	it("logs out another tab that uses the remembered login", async () => {
		const user = await createUser();
		const page = await ui.open("dc1/kv/app/");
		await logIn(page, user.secret, { stays: true });
		await seeUser(page, user.name);
		const tab = await openTab("dc1/kv?search=new-secret&values=1");
		await seeUser(tab, user.name);

		await logOut(page);
		await seeLogin(tab);
		expect(tab.url()).not.toContain("secret");
		expect(await readStorage(tab)).not.toContain(user.secret);
		await ui.leave("403");
	});

	it("logs out a tab that has its own copy of the token, but no tab of another user", async () => {
		const [user, other] = [await createUser(), await createUser()];
		const tab = await openTab(`dc1/kv/app/password/edit#token=${user.secret}`);
		await typeDraft(tab, "typed-secret");

		await logOut(await ui.open(`dc1/services#token=${other.secret}`));
		expect(await editor(tab).textContent()).toBe("typed-secret");

		await logOut(await ui.open(`dc1/services#token=${user.secret}`));
		await seeLogin(tab);
		expect(await readStorage(tab)).not.toContain(user.secret);
		await ui.leave("403");
	});

	it("logs out a tab that shows another page at that moment", async () => {
		const user = await createUser();
		const tab = await openTab(`dc1/kv/app/#token=${user.secret}`);
		await seeUser(tab, user.name);
		await tab.goto(new URL("/empty", ui.root).href);

		await logOut(await ui.open(`dc1/services#token=${user.secret}`));
		await tab.goBack();
		await seeLogin(tab);
		expect(await readStorage(tab)).not.toContain(user.secret);
		await ui.leave("403");
	});

	it("updates more windows than the browser has connections", async () => {
		const tabs: Page[] = [];
		while (tabs.length < 7) {
			tabs.push(await openTab("dc1/kv/app/#token=root"));
			await tabs.at(-1)?.getByRole("row", { name: /color/ }).waitFor();
		}

		await client.kv.put("app/news", "1");
		for (const tab of tabs) await tab.getByRole("row", { name: /news/ }).waitFor();
	});

	it("leaves the next user neither a draft nor an Undo", async () => {
		const user = await createUser();
		const page = await ui.open(`dc1/kv/app/password/edit#token=${user.secret}`);
		await typeDraft(page, "saved-secret");
		await page.getByRole("button", { name: /^Save/ }).click();
		await page.getByRole("dialog").getByRole("button", { name: /^Save/ }).click();
		await button(page, "Undo").waitFor();
		await typeDraft(page, "typed-secret");

		await logOut(page);
		await logIn(page, "root");
		await page.getByRole("button", { name: /^Edit/ }).click();
		expect(await editor(page).textContent()).toBe("saved-secret");
		expect(await button(page, "Undo").count()).toBe(0);
		await ui.leave("403");
	});

	it("keeps the login and a draft after a denial, an outage and a missing leader", async () => {
		const user = await createUser();
		const page = await ui.open(`dc1/kv/app/password/edit#token=${user.secret}`);
		await typeDraft(page, "typed-secret");
		await page.getByRole("link", { name: "Cluster" }).click();
		await page.getByText("You need a token with operator:read to see this.").waitFor();
		await page.goBack();

		// Each failure answers one check. The UI asks again only if it has kept the login.
		const failures = [
			undefined,
			{ status: 500, body: "No cluster leader" },
			{ status: 403, body: `ACL not found: ${uncheckedTokenText}` },
		];
		await page.route(tokenCheck, (route) => {
			if (failures.length === 0) return route.continue();
			const failure = failures.shift();
			return failure === undefined ? route.abort() : route.fulfill(failure);
		});
		await page.waitForResponse((response) => failures.length === 0 && response.ok() && response.url().includes("self"));

		expect(await editor(page).textContent()).toBe("typed-secret");
		await logOut(page);
		await ui.leave("403", "500", "ERR_FAILED");
	});
});
