import { expect, test } from "vitest";
import { parseCommandLine } from "./options.ts";

const uri = "consul://127.0.0.1:8500";

test.each([
	[["--version"], "version"],
	[["-compat", "--version"], "version"],
	[["-h"], "help"],
	[[uri], "run"],
	[["diff", uri], "diff"],
	[["-compat", "diff"], "run"],
])("%j is %s", (args, kind) => {
	expect(parseCommandLine(args, {}).kind).toBe(kind);
});

test.each([
	[[], "USAGE", "the registry URI is missing; for example, run disco-registrator consul://127.0.0.1:8500"],
	[[uri, "more"], "USAGE", 'unexpected argument "more"; put the options first, followed by one registry URI'],
	[["-consul-token-file=x", uri], "FLAG_UNKNOWN", "unknown option -consul-token-file (did you mean -token-file?)"],
	[
		["-http-addr=x", uri],
		"FLAG_UNKNOWN",
		"unknown option -http-addr; pass the agent's address as the registry URI, such as consul://127.0.0.1:8500",
	],
	[["-bogus", uri], "FLAG_UNKNOWN", "unknown option -bogus"],
	[["--version", uri], "FLAG_UNKNOWN", "unknown option -version"],
	[["-resync", "x", uri], "FLAG_VALUE_INVALID", 'option -resync: "x" is not a whole number'],
	[["-ttl", "5", uri], "OPTION_INVALID", expect.stringContaining("both must be set")],
	[["-ttl-refresh", "5", uri], "OPTION_INVALID", expect.stringContaining("both must be set")],
	[["--ttl", "5", "--ttl-refresh", "5", uri], "OPTION_INVALID", expect.stringContaining("both must be set")],
	[
		["-deregister", "never", uri],
		"OPTION_INVALID",
		'-deregister: invalid value "never"; expected always or on-success',
	],
	[["-retry-interval", "0", uri], "OPTION_INVALID", "-retry-interval: must be greater than 0 (got 0)"],
	[["diff"], "USAGE", expect.stringContaining("the registry URI is missing")],
	[
		["-http", "x", uri],
		"OPTION_INVALID",
		'-http: "x" is not a valid address; use a form such as :9099 or 0.0.0.0:9099',
	],
	[["-owner", "a:b", uri], "OPTION_INVALID", expect.stringContaining("colon")],
])("%j fails with %s", (args, code, message) => {
	expect(() => parseCommandLine(args, {})).toThrow(expect.objectContaining({ code, message }));
});

test("converts units, and waits for the registry by default", () => {
	const parsed = parseCommandLine(
		["-ttl", "5", "-ttl-refresh=2", "-resync", "3", "-deregister", "on-success", uri],
		{},
	);
	expect(parsed).toMatchObject({
		options: {
			uri,
			ttlSeconds: 5,
			ttlRefreshMs: 2000,
			resyncMs: 3000,
			deregistration: "on-success",
			retry: { attempts: -1, intervalMs: 2000 },
			compat: false,
		},
	});
});

test.each([["-once"], ["diff"]])("with %s, it does not wait for the registry by default", (word) => {
	expect(parseCommandLine([word, uri], {})).toMatchObject({ options: { retry: { attempts: 0 } } });
});

test("a variable can set -compat, which has the original number of attempts", () => {
	expect(parseCommandLine([uri], { DISCO_COMPAT: "1" })).toMatchObject({
		options: { compat: true, retry: { attempts: 0 } },
	});
});
