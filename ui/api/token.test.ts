import { afterAll, afterEach, beforeEach, expect, test, vi } from "vitest";
import { stubAgent, stubBrowser } from "../testing/fake-browser.ts";

stubBrowser();
afterAll(() => vi.unstubAllGlobals());
const { navigate } = await import("../router.ts");
const { isDenial, isUnknownToken, StatusError, sendWrite } = await import("./request.ts");
const { uncheckedTokenText } = await import("../../protocol/api/matched-texts.ts");
const { dropRejectedToken, hasLoginEnded, isAnonymous, logIn, logOut, loginGeneration, token } = await import(
	"./token.ts"
);

beforeEach(stubBrowser);
afterEach(() => {
	token.value = "";
	hasLoginEnded.value = false;
});

const stored = () => [sessionStorage, localStorage].map((storage) => storage.getItem("disco-token"));

test.each([false, true])("a token outlasts its tab only if the user asks for that: %s", (isPersistent) => {
	logIn("secret", isPersistent);
	expect(stored()).toEqual(isPersistent ? [null, "secret"] : ["secret", null]);
});

test.each([logOut, dropRejectedToken])("after %o, no token is stored, and nothing is sent", async (end) => {
	const requests = stubAgent(() => true);
	logIn("secret", true);
	end();

	await expect(sendWrite("PUT", "v1/kv/a")).rejects.toThrow("login has ended");
	expect([stored(), requests]).toEqual([[null, null], []]);
	expect(location).toHaveProperty("reload.mock.calls.length", 1);
});

test("another token gets nothing that the previous one has loaded", () => {
	logIn("first", true);
	logIn("second", false);
	expect([hasLoginEnded.value, stored()]).toEqual([true, ["second", null]]);
});

test("a write goes to the page's datacenter, with the token in a header, and the browser stores nothing", async () => {
	const requests = stubAgent(() => true);
	logIn("secret", false);

	for (const datacenter of ["dc2", "dc1"]) {
		location.href = `http://agent.test/ui/${datacenter}/kv`;
		navigate(location.href);
		await sendWrite("PUT", "v1/kv/a");
	}

	expect(requests.map(({ url }) => url.search)).toEqual(["?dc=dc2", ""]);
	expect(requests[0]?.init).toMatchObject({ cache: "no-store", headers: { "X-Consul-Token": "secret" } });
});

test("a response with an error status is never a success", async () => {
	stubAgent(() => new Response("", { status: 500 }));
	await expect(sendWrite("PUT", "v1/kv/a")).rejects.toMatchObject({ status: 500 });
});

test.each([
	[403, "ACL not found", true, true],
	[403, "Permission denied", true, false],
	[403, `ACL not found: ${uncheckedTokenText}`, false, false],
	[500, "ACL not found", false, false],
])("only a checked, unknown token ends a login: %i %s", (status, text, isDenied, isUnknown) => {
	const error = new StatusError(status, text, 0);
	expect([isDenial(error), isUnknownToken(error)]).toEqual([isDenied, isUnknown]);
});

let loads = 0;
/** Loads the module again, as a reload of the page does. */
const loadPage = () => import(`./token.ts?load=${++loads}`) as Promise<typeof import("./token.ts")>;

test.each([
	["#token=a%20b", "a b", [[null, "", "http://agent.test/ui/dc1/kv"]]],
	["#token=a%0Ab", "a%0Ab", [[null, "", "http://agent.test/ui/dc1/kv"]]],
	["#other", "", []],
])("the fragment %s gives the token %j, which does not stay in the URL", async (hash, expected, calls) => {
	const replaceState = vi.spyOn(history, "replaceState");
	location.hash = hash;
	const page = await loadPage();
	expect([page.token.value, page.hasLoginEnded.value, replaceState.mock.calls]).toEqual([expected, false, calls]);
});

test.each([
	[logOut, false],
	[dropRejectedToken, true],
])("after %o, only the next page learns of a rejection: %s", async (end, isRejected) => {
	logIn("secret", false);
	end();
	dropRejectedToken();
	expect([(await loadPage()).wasTokenRejected, (await loadPage()).wasTokenRejected]).toEqual([isRejected, false]);
});

test.each([
	[logOut, [null, null]],
	[dropRejectedToken, ["", "other"]],
])("after %o, a tab does not continue with the permanent login of another tab", (end, expected) => {
	logIn("secret", false);
	localStorage.setItem("disco-token", "other");
	end();
	expect(stored()).toEqual(expected);
});

test.each([false, true])(
	"a tab that was not loaded during a logout has no token, also after a new login: %s",
	async (again) => {
		logIn("secret", false);
		const tab = sessionStorage;
		expect((await loadPage()).token.value).toBe("secret");

		const browser = localStorage;
		stubBrowser();
		vi.stubGlobal("localStorage", browser);
		logOut();
		if (again) logIn("secret", false);

		vi.stubGlobal("sessionStorage", tab);
		expect([(await loadPage()).token.value, tab.getItem("disco-token")]).toEqual(["", ""]);
	},
);

test("a login discards what was read anonymously, and repeating it does not reload", () => {
	const before = [isAnonymous(), loginGeneration.value + 1];
	for (const isPersistent of [false, true]) logIn("secret", isPersistent);
	expect([before, isAnonymous(), hasLoginEnded.value]).toEqual([[true, loginGeneration.value], false, false]);
});

test("tabs with the same token end their login together", async () => {
	const channels: { name: string; onmessage?: (event: object) => void; postMessage: (data: boolean) => void }[] = [];
	const sent: boolean[] = [];
	vi.stubGlobal(
		"BroadcastChannel",
		class {
			readonly name: string;
			constructor(name: string) {
				this.name = name;
				channels.push(this);
			}
			postMessage = (data: boolean) => void sent.push(data);
		},
	);

	for (const data of [true, false]) {
		const page = await loadPage();
		page.followOtherTabs();
		page.logIn("secret", false);
		channels.at(-1)?.onmessage?.({ data });
		expect([page.hasLoginEnded.value, (await loadPage()).wasTokenRejected]).toEqual([true, data]);

		if (data) page.dropRejectedToken();
		else page.logOut();
	}
	expect([channels.map(({ name }) => name), sent]).toEqual([
		["disco-token secret", "disco-token secret"],
		[true, false],
	]);
});

test.each([
	["secret", "secret", false],
	["secret", "other", true],
	["", "other", false],
])("a tab with the token %j, which finds %j in the storage, ends its login: %s", async (own, found, ends) => {
	vi.stubGlobal("BroadcastChannel", class {});
	localStorage.setItem("disco-token", own);
	const page = await loadPage();
	page.followOtherTabs();

	localStorage.setItem("disco-token", found);
	for (const [, listener] of vi.mocked(addEventListener).mock.calls) (listener as () => void)();
	expect([page.hasLoginEnded.value, (await loadPage()).wasTokenRejected]).toEqual([ends, false]);
});

test("a hidden secret is not offered as the secret, and other text is not sent as a token", async () => {
	const [{ readSecret }, { readToken }] = [await import("./access.ts"), await import("./login.ts")];
	const requests = stubAgent(() => ({ SecretID: "<hidden>" }));
	await expect(readToken("“secret”")).rejects.toThrow("no token has");
	expect(requests).toEqual([]);
	await expect(readSecret("a")).rejects.toThrow("acl:write");
});
