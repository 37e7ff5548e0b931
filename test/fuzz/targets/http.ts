import { parseUint64 } from "../../../agent/http/handler/parameters.ts";
import { checkRequestPath, cleanPath, withoutOrigin } from "../../../agent/http/handler/paths.ts";
import { parseQueryString, type Query } from "../../../agent/http/handler/query-string.ts";
import { withEscapedUrl } from "../../../agent/http/server/escape-url.ts";
import { tryParseDurationMs } from "../../../lib/duration.ts";
import { recorded } from "../samples.ts";
import { catchExpected, type Target, withCode } from "../target.ts";

/** Longer queries are not compared, because the reference is slow. */
const comparedMax = 4096;
const request = (line: string, headers = "") => `${line} HTTP/1.1\r\nHost: x\r\n${headers}\r\n`;

/** Fuzzes the request line, headers, path and parameters of a request to the HTTP API. */
export const target: Target = {
	bytesMax: 128 * 1024,
	*samples() {
		for (const path of recorded("http/scenarios", "path").slice(0, 300)) yield request(`GET ${path}`);
		yield request("PUT /v1/kv/a?flags=3&cas=7", "Content-Length: 4\r\nX-Consul-Token: t\r\n").concat("body");
		yield request("GET http://a:80/v1/kv/%2Fa//b/../c?index=7&wait=1m30s&filter=a%20in+b&stale", "Accept: */*\r\n");
	},
	run(input, nextPass) {
		withEscapedUrl(input);
		const [, url = ""] = input.toString("latin1").split(/[ \r\n]/, 2);
		const [rawPath = "", search = ""] = withoutOrigin(url).split("?", 2);
		const checked = checkRequestPath(rawPath);

		const query = parseQueryString(search);
		nextPass();
		if (checked.kind === "moved" && cleanPath(checked.location) !== checked.location)
			throw new Error("redirected twice");
		if (query === undefined) return;

		for (const name of ["index", "wait"]) {
			nextPass();
			tryParseDurationMs(query.first(name) ?? "");
			catchExpected(() => parseUint64(query.first(name) ?? "", name), withCode("NUMBER_INVALID"));
		}

		if (search.length <= comparedMax) checkQuery(query, search);
	},
};

/** Compares the parameters with those from the URL standard, which differs from Go only on inputs that we reject. */
function checkQuery(query: Query, search: string): void {
	if (/[^!-~]/.test(search)) return;
	const standard = new URLSearchParams(search);
	for (const name of new Set([...standard.keys()].slice(0, 20))) {
		const values = query.all(name);
		if (name !== "dc" && name !== "datacenter" && values.join("\0") !== standard.getAll(name).join("\0"))
			throw new Error(`parameter ${name}: ${values.join()} instead of ${standard.getAll(name).join()}`);
		tryParseDurationMs(values[0] ?? "");
		catchExpected(() => parseUint64(values[0] ?? "", name), withCode("NUMBER_INVALID"));
	}
}
