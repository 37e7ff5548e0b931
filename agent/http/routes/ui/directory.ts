import { createReadStream } from "node:fs";
import { readFile, realpath, stat } from "node:fs/promises";
import { extname, join, sep } from "node:path";
import { errorCode, errorMessage } from "../../../../lib/errors.ts";
import type { Encodable } from "../../../../lib/json/index.ts";
import type { HttpServerOptions, UiOptions } from "../../handler/options.ts";
import { plainText, type Reply, stream } from "../../handler/reply.ts";
import type { ApiRequest, Route } from "../../handler/route.ts";
import { type PageData, renderPage } from "./page.ts";

const contentTypes: Readonly<Record<string, string>> = {
	".css": "text/css; charset=utf-8",
	".gif": "image/gif",
	".html": "text/html; charset=utf-8",
	".ico": "image/x-icon",
	".jpg": "image/jpeg",
	".js": "text/javascript; charset=utf-8",
	".json": "application/json",
	".map": "application/json",
	".mjs": "text/javascript; charset=utf-8",
	".png": "image/png",
	".svg": "image/svg+xml",
	".txt": "text/plain; charset=utf-8",
	".wasm": "application/wasm",
	".webp": "image/webp",
	".woff": "font/woff",
	".woff2": "font/woff2",
};

const headers = { "X-Content-Type-Options": "nosniff", "Cache-Control": "no-cache" };

/**
 * Serves a custom directory (`ui_config.dir`) instead of disco's web UI. Paths that match no file return `index.html`.
 * The files are read on every request, so changes are visible immediately.
 */
export function uiDirRoutes(ui: UiOptions, options: HttpServerOptions): readonly Route[] {
	const { dir, contentPath } = ui;

	const handle = async ({ item }: ApiRequest): Promise<Reply> => {
		// A UI at the root would otherwise serve its page for mistyped API paths.
		if (contentPath === "/" && item.startsWith("v1/")) return plainText(404, "Not a recognized HTTP API endpoint\n");

		try {
			const file = await resolveFile(dir, item);
			if (file !== undefined && item !== "index.html") {
				return stream(createReadStream(file), contentTypes[extname(file)] ?? "application/octet-stream", headers);
			}

			const html = renderPage(await readFile(join(dir, "index.html"), "utf8"), pageData(ui, options));
			const bytes = new TextEncoder().encode(html);
			return { status: 200, headers, body: { kind: "bytes", bytes, contentType: "text/html; charset=utf-8" } };
		} catch (error) {
			options.logger.warn("failed to read the web UI directory", { dir, error: errorMessage(error) });
			return plainText(500, "Failed to read the files in ui_config.dir; see the agent's log for details.\n");
		}
	};

	return [{ path: contentPath, methods: { GET: { permission: "open", handle } } }];
}

/**
 * Returns the path of a file in the directory, or undefined if there is no such file. Symbolic links that lead out of
 * the directory are ignored.
 */
async function resolveFile(dir: string, item: string): Promise<string | undefined> {
	if (item === "" || item.includes("\0")) return undefined;
	try {
		const [root, file] = await Promise.all([realpath(dir), realpath(join(dir, item))]);
		return file.startsWith(root + sep) && (await stat(file)).isFile() ? file : undefined;
	} catch (error) {
		if (["ENOENT", "ENOTDIR", "ENAMETOOLONG"].includes(errorCode(error) ?? "")) return undefined;
		throw error;
	}
}

/** Returns the values that Consul passes to its page template. */
function pageData({ contentPath, custom, metrics }: UiOptions, { config, permissions }: HttpServerOptions): PageData {
	return {
		ACLsEnabled: permissions !== undefined,
		ContentPath: contentPath,
		HCPEnabled: false,
		LocalDatacenter: config.datacenter,
		PeeringEnabled: false,
		PrimaryDatacenter: custom?.primaryDatacenter ?? config.datacenter,
		UIConfig: {
			dashboard_url_templates: null,
			metrics_provider: metrics?.provider ?? "",
			...(metrics?.optionsJson ? { metrics_provider_options: JSON.parse(metrics.optionsJson) as Encodable } : {}),
			metrics_proxy_enabled: metrics?.proxy !== undefined,
		},
	};
}
