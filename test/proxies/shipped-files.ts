import { readdirSync, readFileSync } from "node:fs";
import { readBlocks } from "../documents/pages.ts";

/** A template or configuration for a proxy that we ship or advise, completed so that it can run. */
export interface ShippedFile {
	/** Its path, or that of the page that shows it. */
	readonly name: string;
	readonly proxy: "haproxy" | "nginx";
	readonly text: string;
	/** Whether it is only a few lines for the user's own file, which decides about headers and reloads. */
	readonly isFragment: boolean;
}

/** The address at which the examples listen. */
export const usualAddress = "127.0.0.1:8080";

const listFiles = (dir: string, pattern: RegExp) =>
	readdirSync(dir, { recursive: true, encoding: "utf8" })
		.filter((name) => pattern.test(name))
		.map((name) => `${dir}/${name}`)
		.sort();

/** Finds the files in examples/, and the blocks of the README and the topics, that configure HAProxy or nginx. */
export function findShippedFiles(): readonly ShippedFile[] {
	const examples = listFiles("examples", /(?<!expected)\.(ctmpl|hbs|cfg|conf)$/);
	const pages = ["README.md", ...listFiles("docs/topics", /\.md$/)];

	return [
		...examples.flatMap((name) => complete(name, readFileSync(name, "utf8"))),
		...pages.flatMap((name) => readBlocks(name, "text|haproxy|nginx").flatMap((block) => complete(name, block))),
	];
}

/** Adds the least that a user would write around a text. Returns nothing if the text is not for a proxy. */
function complete(name: string, text: string): readonly ShippedFile[] {
	if (/^(frontend|listen) /m.test(text)) return [{ name, proxy: "haproxy", text, isFragment: false }];

	const backend = /^backend (\S+)/m.exec(text)?.[1];
	if (backend !== undefined) {
		const defaults = "defaults\n\tmode http\n\ttimeout connect 5s\n\ttimeout client 50s\n\ttimeout server 50s\n";
		const start = /^defaults\n/m.test(text) ? text.replace(/^defaults\n/m, defaults) : defaults + text;
		const frontend = `frontend site\n\tbind ${usualAddress}\n\tdefault_backend ${backend}\n`;
		return [{ name, proxy: "haproxy", text: start.replace(/\tstats socket .*\n/, "") + frontend, isFragment: true }];
	}

	const inHttp = (lines: string) => `events { }\nhttp {\naccess_log off;\ninclude nginx.local.conf;\n${lines}}\n`;
	if (/^http \{/m.test(text)) return [{ name, proxy: "nginx", text, isFragment: false }];
	if (/^\s*proxy_pass /m.test(text)) return [{ name, proxy: "nginx", text: inHttp(text), isFragment: false }];

	const upstream = /^upstream (\S+) \{/m.exec(text)?.[1];
	if (upstream === undefined) return [];
	const server = `server { listen ${usualAddress}; location / { proxy_pass http://${upstream}; } }\n`;
	return [{ name, proxy: "nginx", text: inHttp(text + server), isFragment: true }];
}
