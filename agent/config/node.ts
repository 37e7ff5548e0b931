import { DiscoError } from "../../lib/errors.ts";
import type { Fragment } from "./keys.ts";
import type { RuntimeConfig } from "./runtime-config.ts";

const nameLengthMax = 128;
/** Maximum length of a label in a DNS name (RFC 1035). */
const labelBytesMax = 63;

/** Returns the node name, trimmed because pasted names often include whitespace. Fails with `CONFIG_INVALID`. */
export function nodeName(configured: string | undefined, hostName: string, warn: (text: string) => void): string {
	const name = (configured || hostName).trim();
	const abbreviated = name.length > 40 ? `${name.slice(0, 40)}...` : name;
	if (name === "" || name.length > nameLengthMax) {
		throw invalid(
			`node_name: ${JSON.stringify(abbreviated)} must be 1 to ${nameLengthMax} characters long (got ${name.length})`,
		);
	}

	const problem = describeDnsProblem(name);
	if (problem !== undefined) warn(`node_name: ${JSON.stringify(name)} cannot be looked up in DNS, because ${problem}`);
	return name;
}

function describeDnsProblem(name: string): string | undefined {
	if (/[^\p{L}\p{M}\p{N}._-]/u.test(name))
		return "it has characters other than letters, digits, dots, hyphens and underscores";
	if (name.split(".").some((label) => label === "" || Buffer.byteLength(label) > labelBytesMax))
		return `one of its dot-separated labels is empty or longer than ${labelBytesMax} bytes`;
	return undefined;
}

/** Returns the node ID in lower case, or an empty string if none is configured. Fails with `CONFIG_INVALID`. */
export function nodeId(configured: string | undefined): string {
	const id = (configured ?? "").trim().toLowerCase();
	if (id !== "" && !/^[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}$/.test(id)) {
		throw invalid(`node_id: "${configured}" is not a UUID such as 6f1c1f5e-5f6e-4c7b-9d1f-1f2e3d4c5b6a`);
	}
	return id;
}

/** Returns the datacenter in lower case (default: `dc1`). Fails with `CONFIG_INVALID`. */
export function datacenterName(configured = "dc1"): string {
	const name = configured.toLowerCase();
	if (/^[a-z0-9_-]+$/.test(name)) return name;
	throw invalid(`datacenter: "${name}" may contain only letters, digits, hyphens and underscores`);
}

/**
 * Returns the locality, or undefined if it is empty. Fails with `CONFIG_INVALID` for a zone without a region, as Consul
 * does.
 */
export function nodeLocality({ region = "", zone = "" }: Fragment["locality"] = {}): RuntimeConfig["locality"] {
	if (region === "" && zone !== "") throw invalid("locality.region is missing: a zone belongs to a region; set both");
	return region === "" ? undefined : { region, zone };
}

function invalid(text: string): DiscoError {
	return new DiscoError("CONFIG_INVALID", text);
}
