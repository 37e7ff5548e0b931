import { afterAll, afterEach, beforeEach, expect, test, vi } from "vitest";
import { stubAgent, stubBrowser } from "../testing/fake-browser.ts";

stubBrowser();
afterAll(() => vi.unstubAllGlobals());
const { navigate } = await import("../router.ts");
const { isDenial, isUnknownToken, StatusError, sendWrite } = await import("./request.ts");
const { uncheckedTokenText } = await import("../../lib/api/matched-texts.ts");
const { dropRejectedToken, hasLoginEnded, logIn, logOut, token } = await import("./token.ts");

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
