import { spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { hostname } from "node:os";
import { delimiter, join } from "node:path";
import { DiscoError } from "../../lib/errors.ts";
import { isLoopbackHost } from "../../lib/net/loopback.ts";
import { parseUiAddress } from "../../protocol/routes/web-ui.ts";
import { requireArguments, simpleCommand } from "../command.ts";
import { clientFlags, resolveClientToken, withClient } from "../input/client-flags.ts";

/** How long to wait for the browser to request the local page that redirects it to the UI with the token. */
const browserTimeoutMs = 30_000;

export const ui = simpleCommand({
	usage: "[options]",
	about: `Open the agent's web UI in a browser, and log in with the token from the options or the environment. Set BROWSER to use a different
browser. On a machine without a desktop, such as a server, the command prints an ssh tunnel command and a login URL instead.`,
	examples: ["disco ui", "CONSUL_HTTP_TOKEN=... disco ui -http-addr http://10.0.0.5:8500"],
	flags: {
		print: { kind: "bool", usage: "Print the addresses with the token instead of opening a browser" },
		...clientFlags,
	},
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 0, "options only");

		const { address, status, location } = await withClient(values, io, async (client) => {
			const response = await client.request({ path: "/" });
			return { address: client.address, status: response.status, location: String(response.headers["location"] ?? "") };
		});
		if (address.startsWith("unix:")) {
			throw new DiscoError(
				"UI_UNREACHABLE",
				`browsers cannot open ${address}; specify a host and port with -http-addr`,
			);
		}
		if (status === 404) {
			throw new DiscoError("UI_OFF", `the agent at ${address} has no web UI; start it with -ui`);
		}

		const token = resolveClientToken(values, io);
		const tokenFragment = token === "" ? "" : `#token=${encodeURIComponent(token)}`;
		const url = `${address}/`;
		if (values.print ?? !hasBrowser(io.env)) {
			io.stdout(remoteAccessInstructions(new URL(`${location}${tokenFragment}`, url), io.env));
			return 0;
		}

		io.stdout(`Opening ${url}\n`);
		if (token === "") await openBrowser(url, io.env);
		else await openWithToken(`${url}${tokenFragment}`, io.env);
		return 0;
	},
});

type Environment = Readonly<Record<string, string | undefined>>;

/** Returns instructions for opening the web UI from another machine. */
function remoteAccessInstructions(url: URL, env: Environment): string {
	const { protocol, hostname: host, pathname, hash } = url;
	const blocks: string[] = [];

	// If `DISCO_UI` gives the UI a route on the balancer, offer that address first.
	const route = parseUiAddress(env["DISCO_UI"]);
	if (route !== undefined) {
		const routed = new URL(`${route.scheme}://${route.host}${pathname}${hash}`);
		routed.port = env[`DISCO_${route.scheme.toUpperCase()}_PORT`] ?? "";
		blocks.push(`From an allowed network (${env["DISCO_UI_ALLOW"]?.trim() || "lan"}), open:`, `  ${routed.href}`);
	}

	// A loopback address can be reached from another machine only through a tunnel.
	if (isLoopbackHost(host.replace(/^\[(.*)\]$/, "$1"))) {
		const port = url.port || (protocol === "https:" ? "443" : "80");
		blocks.push(
			"For a tunnel, run this on your own computer:",
			`  ssh -L ${port}:${host}:${port} ${hostname()}`,
			"Then open:",
			`  ${protocol}//127.0.0.1:${port}${pathname}${hash}`,
		);
	} else blocks.push("Open:", `  ${url.href}`);

	if (hash !== "") blocks.push("The text after # is your token. Keep it secret.");
	return `${blocks.join("\n\n")}\n`;
}

function hasBrowser(env: Environment): boolean {
	const [program] = browserCommand(env);
	if (program !== "xdg-open" || env["BROWSER"] === program) return true;

	// xdg-open alone does not mean that there is a browser, because servers often have it as a dependency of another
	// package. So also require a display, or WSL, which opens the Windows browser without one.
	const hasDesktop = ["DISPLAY", "WAYLAND_DISPLAY", "WSL_DISTRO_NAME"].some((name) => (env[name] ?? "") !== "");
	const isInstalled = (env["PATH"] ?? "").split(delimiter).some((dir) => existsSync(join(dir, program)));
	return hasDesktop && isInstalled;
}

/**
 * Opens a URL that contains a secret. Other users of this machine can read the browser's arguments, so the browser is
 * given only a random local address, which redirects to the URL once.
 */
async function openWithToken(url: string, env: Environment): Promise<void> {
	const path = `/${randomUUID()}`;
	const server = createServer();
	server.listen(0, "127.0.0.1");
	await once(server, "listening");

	try {
		const opened = new Promise<void>((resolve, reject) => {
			const timer = setTimeout(() => {
				reject(
					new DiscoError("BROWSER_SILENT", "the browser did not open the page; run disco ui -print to get its address"),
				);
			}, browserTimeoutMs);
			server.on("request", (request, response) => {
				if (request.url !== path) response.writeHead(404).end();
				else response.writeHead(302, { Location: url, "Cache-Control": "no-store", Connection: "close" }).end(resolve);
			});
			server.on("close", () => clearTimeout(timer));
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
		throw new DiscoError(
			"BROWSER_FAILED",
			`failed to open a browser with ${program}; run disco ui -print to get the address`,
		);
	}
}

function browserCommand({ BROWSER: chosen = "" }: Environment): readonly [string, ...string[]] {
	if (chosen !== "") return [chosen];
	if (process.platform === "darwin") return ["open"];
	return process.platform === "win32" ? ["rundll32", "url.dll,FileProtocolHandler"] : ["xdg-open"];
}
