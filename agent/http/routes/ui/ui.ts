import { readdir, readFile } from "node:fs/promises";
import { extname, join } from "node:path";
import { errorMessage } from "../../../../lib/errors.ts";
import type { Encodable } from "../../../../lib/json/index.ts";
import { version } from "../../../../lib/version.ts";
import type { HttpServerOptions, UiOptions } from "../../handler/options.ts";
import { json, plainText, type Reply } from "../../handler/reply.ts";
import { createRestrictions } from "../../handler/restrictions.ts";
import type { ApiRequest, Route } from "../../handler/route.ts";
import { visitorAddress } from "../../handler/visitors.ts";
import { acceptsEncoding } from "../../wire/send.ts";

const contentTypes: Readonly<Record<string, string>> = {
	".css": "text/css; charset=utf-8",
	".js": "text/javascript; charset=utf-8",
};

const pageHeaders = {
	"Content-Security-Policy": [
		"default-src 'none'",
		"script-src 'self'",
		"style-src 'self'",
		"connect-src 'self'",
		"img-src 'self' data:",
		"base-uri 'self'",
		"form-action 'none'",
		"frame-ancestors 'none'",
	].join("; "),
	"X-Content-Type-Options": "nosniff",
	"Referrer-Policy": "no-referrer",
	"Cache-Control": "no-cache",
};

/** Headers for assets, which can be cached forever because their names contain a hash of their content. */
const assetHeaders = {
	"X-Content-Type-Options": "nosniff",
	"Cache-Control": "public, max-age=31536000, immutable",
	Vary: "Accept-Encoding",
};

/**
 * The content encodings in which each file is precompressed, with their file extensions. The one that compresses best
 * comes first.
 */
const encodings = [
	["br", "br"],
	["gzip", "gz"],
] as const;

interface UiFiles {
	readonly page: string;
	readonly assets: ReadonlyMap<string, Uint8Array>;
}

/**
 * Serves the web UI. Its scripts and styles are under `assets/`. Every other path returns the HTML page, even if it
 * looks like a file name, because service names may contain dots.
 */
export function uiRoutes(
	{ dir, contentPath, isReadOnly, dashboards = {} }: UiOptions,
	options: HttpServerOptions,
): readonly Route[] {
	const restrictions = createRestrictions(options.config);

	// Returns why the UI is read-only for this client, or an empty string if the client may write.
	const readOnlyReason = (address: string, visitor: string | undefined): string => {
		if (isReadOnly) return "The agent's configuration makes this UI read-only (ui_config.read_only).";
		if (restrictions.checkWrite(address, visitor) === undefined) return "";
		return `The agent does not accept changes from ${visitor ?? address} (http_config.allow_write_http_from).`;
	};

	let filesPromise: Promise<UiFiles> | undefined;
	const handle = async (request: ApiRequest): Promise<Reply> => {
		const { item, url, headers } = request;
		// A UI at the root would otherwise serve its page for mistyped API paths.
		if (contentPath === "/" && item.startsWith("v1/")) return plainText(404, "Not a recognized HTTP API endpoint\n");

		filesPromise ??= readFiles(dir);
		let files: UiFiles;
		try {
			files = await filesPromise;
		} catch (error) {
			// Do not cache the failure, so that the next request tries again.
			filesPromise = undefined;
			return plainText(500, `Failed to read the files of the web UI: ${errorMessage(error)}. Run npm run build.\n`);
		}

		if (item.startsWith("assets/")) return assetReply(item.slice("assets/".length), files, headers["accept-encoding"]);

		const settings = JSON.stringify({
			...pageSettings(contentPath, options),
			dashboards,
			readOnly: readOnlyReason(request.connectionAddress(), visitorAddress(headers)),
		});
		const html = files.page
			.replace("{{base}}", relativeBase(url))
			.replaceAll("{{assets}}", `${contentPath.slice(1)}assets/`)
			.replace("{{settings}}", () => escapeAttribute(settings));

		const bytes = new TextEncoder().encode(html);
		return {
			status: 200,
			headers: pageHeaders,
			body: { kind: "bytes", bytes, contentType: "text/html; charset=utf-8" },
		};
	};

	return [{ path: contentPath, methods: { GET: { permission: "open", handle } } }];
}

/** `/v1/disco/dev` returns the data that `disco dev` adds to the web UI. */
export function devRoutes(devStatus: () => unknown): readonly Route[] {
	const handle = () => json(devStatus() as Encodable);
	return [{ path: "/v1/disco/dev", methods: { GET: { permission: "open", handle } } }];
}

/**
 * Returns the settings that ui/settings.ts reads. The page is served without a token, so if ACLs are enabled, it
 * reveals neither the node name nor the version.
 */
function pageSettings(contentPath: string, { config, permissions, devStatus }: HttpServerOptions): object {
	const acls = permissions !== undefined;
	const agent = acls ? { node: "", version: "" } : { node: config.nodeName, version };
	const domain = config.dnsDomains?.[0] ?? "consul";
	const mode = { dev: devStatus !== undefined, inMemory: config.isInMemory === true };
	return { contentPath, datacenter: config.datacenter, domain, ...agent, acls, ...mode };
}

/**
 * Returns the URL of the agent's root, relative to a page. The browser resolves it against the page's own URL, so the
 * UI also works behind a reverse proxy that adds a prefix.
 */
function relativeBase(url: string): string {
	const [path = ""] = url.split("?", 1);
	return "../".repeat(path.split("/").length - 2) || "./";
}

async function readFiles(dir: string): Promise<UiFiles> {
	const page = await readFile(join(dir, "index.html"), "utf8");
	const names = await readdir(join(dir, "assets"));
	const assets = names.map(async (name) => [name, await readFile(join(dir, "assets", name))] as const);
	return { page, assets: new Map(await Promise.all(assets)) };
}

function assetReply(name: string, { assets }: UiFiles, acceptEncoding: string | undefined): Reply {
	const contentType = contentTypes[extname(name)];
	const bytes = assets.get(name);
	if (contentType === undefined || bytes === undefined) return plainText(404, "The web UI has no such file.\n");

	for (const [coding, extension] of encodings) {
		const compressed = acceptsEncoding(coding, acceptEncoding) ? assets.get(`${name}.${extension}`) : undefined;
		if (compressed === undefined) continue;
		const headers = { ...assetHeaders, "Content-Encoding": coding };
		return { status: 200, headers, body: { kind: "bytes", contentType, bytes: compressed, isCompressed: true } };
	}

	return { status: 200, headers: assetHeaders, body: { kind: "bytes", contentType, bytes } };
}

function escapeAttribute(text: string): string {
	return text.replaceAll("&", "&amp;").replaceAll('"', "&quot;").replaceAll("<", "&lt;");
}
