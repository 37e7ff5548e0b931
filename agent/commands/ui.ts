import { spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { DiscoError } from "../../lib/errors.ts";
import { requireArguments, simpleCommand } from "./command.ts";
import { clientFlags, tokenOf, withClient } from "./input/client-flags.ts";

/** Time in which the browser must open the page that passes the token on. */
const browserMaxMs = 30_000;

export const ui = simpleCommand({
	usage: "[options]",
	about: `Open the agent's web UI in a browser, and log in there with the token of the options or of the environment. The variable BROWSER names another
browser.`,
	examples: ["disco ui", "CONSUL_HTTP_TOKEN=... disco ui -http-addr http://10.0.0.5:8500"],
	flags: clientFlags,
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 0, "options only");
		const { address, status } = await withClient(values, io, async (client) => ({
			address: client.address,
			status: (await client.request({ path: "/" })).status,
		}));
		if (address.startsWith("unix:")) {
			throw new DiscoError("UI_UNREACHABLE", `browsers cannot open ${address}; give a host and port with -http-addr`);
		}
		if (status === 404) {
			throw new DiscoError("UI_OFF", `the agent at ${address} has no web UI; start it with -ui`);
		}
		const url = `${address}/`;
		io.stdout(`Opening ${url}\n`);
		const token = tokenOf(values, io);
		if (token === "") await openBrowser(url, io.env);
		else await openWithToken(`${url}#token=${encodeURIComponent(token)}`, io.env);
		return 0;
	},
});

type Environment = Readonly<Record<string, string | undefined>>;

/**
 * Opens a URL that contains a secret. Other users of this machine can read the arguments of the browser's command, so they contain only a
 * random address that redirects to the URL once.
 */
async function openWithToken(url: string, env: Environment): Promise<void> {
	const path = `/${randomUUID()}`;
	const server = createServer();
	server.listen(0, "127.0.0.1");
	await once(server, "listening");
	try {
		const opened = new Promise<void>((resolve, reject) => {
			const late = setTimeout(() => {
				reject(new DiscoError("BROWSER_SILENT", "the browser did not open the page; open it yourself and log in"));
			}, browserMaxMs);
			server.on("request", (request, answer) => {
				if (request.url !== path) answer.writeHead(404).end();
				else answer.writeHead(302, { Location: url, "Cache-Control": "no-store", Connection: "close" }).end(resolve);
			});
			server.on("close", () => clearTimeout(late));
		});
		const { port } = server.address() as AddressInfo;
		await Promise.all([opened, openBrowser(`http://127.0.0.1:${port}${path}`, env)]);
	} finally {
		server.closeAllConnections();
		server.close();
	}
}

async function openBrowser(url: string, env: Environment): Promise<void> {
	const [program, ...args] = browserCommand(env);
	const child = spawn(program, [...args, url], { stdio: "ignore" });
	const [exitCode] = (await once(child, "exit").catch(() => [undefined])) as [number | null | undefined];
	if (exitCode !== 0) {
		throw new DiscoError("BROWSER_FAILED", `no browser could be opened with ${program}; open the page yourself`);
	}
}

function browserCommand({ BROWSER: chosen = "" }: Environment): readonly [string, ...string[]] {
	if (chosen !== "") return [chosen];
	if (process.platform === "darwin") return ["open"];
	return process.platform === "win32" ? ["rundll32", "url.dll,FileProtocolHandler"] : ["xdg-open"];
}
