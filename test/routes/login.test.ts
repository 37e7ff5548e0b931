import { join } from "node:path";
import { type Browser, chromium } from "playwright-core";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { freePort, startAgent, type TestAgent } from "../agent/support.ts";
import { newHost } from "../support/addresses.ts";
import { haproxyPrograms } from "../support/balancer.ts";
import { type Gitea, giteaUser, startGitea } from "../support/gitea.ts";
import { background } from "../support/programs.ts";
import { programPath } from "../support/tools.ts";
import {
	type Application,
	type Echo,
	newDir,
	register,
	startApplication,
	startBalancer,
	type TestBalancer,
	writeCertificate,
} from "./support.ts";

// Tests the manual's recipe with the real oauth2-proxy, Gitea as its provider, and Chromium.

const host = newHost();
const dir = newDir();
const { ca } = writeCertificate(join(dir.path, "certificates"), ["*.example.com"]);
let agent: TestAgent;
let wiki: Application;
let gitea: Gitea;
let balancer: TestBalancer;
let browser: Browser;

beforeAll(async () => {
	agent = await startAgent(host);
	wiki = await startApplication(host, "wiki");
	gitea = await startGitea(host, join(dir.path, "gitea"));
	await register(agent.client, "wiki", wiki, {
		route: "wiki.example.com",
		route_forward_auth: "login",
		route_forward_auth_headers: "Authorization",
	});
	balancer = await startBalancer({
		host,
		ca,
		agent: agent.httpAddress,
		dataDir: join(dir.path, "data"),
		args: [`-program=${haproxyPrograms().at(-1)}`, `-certificates=${dir.path}/certificates`],
	});

	const names = `MAP *.example.com:443 ${host}:${balancer.httpsPort}, MAP * ~NOTFOUND, EXCLUDE ${host}`;
	browser = await chromium.launch({
		executablePath: programPath("chromium-headless-shell"),
		args: [`--host-resolver-rules=${names}`, "--no-proxy-server"],
	});
});
afterAll(async () => {
	await browser?.close();
	await Promise.all([balancer?.stop(), gitea?.stop(), wiki?.close()]);
	await agent?.kill("SIGKILL");
	dir.remove();
});

test.each([
	{ start: "at the provider", route: "login.example.com", hasButton: false },
	{ start: "at oauth2-proxy's page", route: "login.example.com,wiki.example.com/oauth2", hasButton: true },
])("a user logs in $start, uploads a file, stays logged in and logs out", async ({ route, hasButton }) => {
	const callback = "https://login.example.com/oauth2/callback";
	const client = await gitea.create("user/applications/oauth2", {
		name: route,
		redirect_uris: [callback],
		confidential_client: true,
	});
	const port = await freePort(host);
	const settings = {
		HTTP_ADDRESS: `${host}:${port}`,
		PROVIDER: "oidc",
		OIDC_ISSUER_URL: gitea.url,
		CLIENT_ID: client["client_id"],
		CLIENT_SECRET: client["client_secret"],
		COOKIE_SECRET: "0123456789abcdef0123456789abcdef",
		EMAIL_DOMAINS: "example.com",
		REDIRECT_URL: callback,
		COOKIE_DOMAINS: ".example.com",
		WHITELIST_DOMAINS: ".example.com",
		UPSTREAMS: "static://202",
		REVERSE_PROXY: true,
		SET_XAUTHREQUEST: true,
		SET_AUTHORIZATION_HEADER: true,
		SKIP_PROVIDER_BUTTON: !hasButton,
		COOKIE_REFRESH: "1s",
	};
	const env = Object.fromEntries(Object.entries(settings).map(([name, value]) => [`OAUTH2_PROXY_${name}`, `${value}`]));
	const login = background(programPath("oauth2-proxy"), [], { env });
	onTestFinished(async () => void (await login.stop()));
	await register(agent.client, "login", { Address: host, Port: port }, { route });
	await balancer.until("https://login.example.com/ping", 200);
	await balancer.until("https://wiki.example.com/", hasButton ? 403 : 302);
	if (hasButton) await balancer.until("https://wiki.example.com/oauth2/auth", 401);

	const context = await browser.newContext({ ignoreHTTPSErrors: true });
	const page = await context.newPage();
	const wanted = "https://wiki.example.com/pages/1?edit=1";
	await page.goto(wanted);
	if (hasButton) await page.getByRole("button", { name: "Sign in with OpenID Connect" }).click();
	await page.getByLabel("Username or Email Address").fill(giteaUser.name);
	await page.getByLabel("Password", { exact: true }).fill(giteaUser.password);
	await page.getByRole("button", { name: "Sign In" }).click();
	await page.getByRole("button", { name: "Authorize Application" }).click();
	await page.waitForURL(wanted);

	const send = (bytes: number) =>
		page.evaluate(async (length) => {
			const response = await fetch("/upload", { method: "POST", body: "x".repeat(length), redirect: "error" });
			return (await response.json()) as Echo;
		}, bytes);
	const identity = { "x-auth-request-email": giteaUser.email, authorization: expect.stringMatching(/^Bearer ey/) };
	expect((await send(5_000_000)).headers).toMatchObject(identity);
	expect(wiki.posts.at(-1)?.length).toBe(5_000_000);

	const session = async () => (await context.cookies(wanted)).find(({ name }) => name === "_oauth2_proxy")?.value;
	const first = await session();
	await expect.poll(() => send(1).then(session), { interval: 200 }).not.toBe(first);
	expect((await send(1)).headers).toMatchObject(identity);

	await page.goto("https://login.example.com/oauth2/sign_out?rd=/ping");
	expect(await session()).toBeUndefined();
	const responses: number[] = [];
	page.on("response", (response) => void responses.push(response.status()));
	await page.goto(wanted);
	expect(responses[0]).toBe(hasButton ? 403 : 302);
	await context.close();
});
