import { DiscoError } from "../../lib/errors.ts";

const kinds = ["ntfy", "slack", "discord", "json"] as const;
const receiversMax = 10;

/** A notification service that is listed in `DISCO_NOTIFY`. */
export interface Receiver {
	readonly kind: (typeof kinds)[number];
	/** The URL is a secret, so logs and errors must use `name` instead. */
	readonly url: string;
	readonly name: string;
	/** Set by the prefix `failures+`, which leaves out warnings. */
	readonly wantsOnlyFailures?: true;
}

/**
 * Parses `DISCO_NOTIFY`, a list of URLs separated by spaces or commas. Throws `CONFIG_INVALID`, whose message never
 * quotes the input, because the URLs are secret.
 */
export function parseReceivers(text = ""): readonly Receiver[] {
	// Remove surrounding quotes, because Docker's --env-file passes them on as part of the value.
	const unquoted = text.trim().replace(/^(["'])(.*)\1$/s, "$2");

	// A query string may itself contain commas, as in ?tags=a,b. So after a `?`, a comma separates URLs only if a scheme
	// follows it.
	const words = unquoted.split(/\s+|,(?=[\w+:]+:\/\/)/).flatMap((word) => {
		const url = word.replace(/,$/, "");
		return /^[^,]*\?/.test(url) ? url : url.split(",");
	});

	const urls = [...new Set(words)].filter((word) => word !== "");
	if (urls.length > receiversMax) throw invalid(`at most ${receiversMax} URLs are allowed (got ${urls.length})`);
	return urls.map((url, index) => parseReceiver(url, `URL ${index + 1}`));
}

/**
 * Parses one URL. A prefix such as `ntfy+` selects the kind of receiver; without one, the kind is derived from the
 * host. `failures+` may precede it.
 */
function parseReceiver(text: string, label: string): Receiver {
	const [, onlyFailures, prefix, rest = ""] = /^(failures\+)?(?:(\w+)[+:])?(https?:\/\/.+)$/i.exec(text) ?? [];
	if (!URL.canParse(rest))
		throw invalid(
			`${label} is not valid; expected a URL such as https://ntfy.sh/TOPIC or ntfy+https://example.com/TOPIC`,
		);

	const url = new URL(rest);
	const kind = prefix === undefined ? detectKind(url) : kinds.find((each) => each === prefix.toLowerCase());
	if (kind === undefined)
		throw invalid(
			`${label} has an unknown prefix; use ntfy+, slack+, discord+ or json+, with or without failures+ before it`,
		);

	if (kind === "ntfy") {
		url.pathname = url.pathname.replace(/\/$/, "");
		if (!/\/[\w-]{1,64}$/.test(url.pathname))
			throw invalid(`${label} must end with an ntfy topic of up to 64 letters, digits, - and _`);
	}

	return { kind, url: url.href, name: `${label} (${kind})`, ...(onlyFailures && { wantsOnlyFailures: true }) };
}

function detectKind({ hostname, pathname }: URL): Receiver["kind"] {
	if (hostname.startsWith("ntfy.")) return "ntfy";
	if (/^hooks\.slack(?:-gov)?\.com$/.test(hostname)) return "slack";
	if (/(?:^|\.)discord(?:app)?\.com$/.test(hostname)) return pathname.endsWith("/slack") ? "slack" : "discord";
	return "json";
}

function invalid(text: string): DiscoError {
	return new DiscoError("CONFIG_INVALID", `DISCO_NOTIFY: ${text}`);
}
