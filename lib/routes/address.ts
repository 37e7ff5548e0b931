import { domainToASCII } from "node:url";
import { DiscoError } from "../errors.ts";
import { quoteShort } from "../text/index.ts";

/** Where a route answers. */
export interface RouteAddress {
	/** `tls` forwards connections by their server name, without decrypting them. */
	readonly scheme: "https" | "http" | "tcp" | "tls";
	/** In lower case and ASCII. It may begin with `*.`, and is empty for `tcp://:PORT`. */
	readonly host: string;
	/** In lower case, without a slash at its end, so the root is empty. */
	readonly path: string;
	/** 0 except for `tcp`. */
	readonly port: number;
	/** The Compose project of a route with callers, or `-` for none. Each project has its own addresses. */
	readonly scope?: string;
	/** The only path of a route for Traefik's `Path`, in lower case and with its final slash. Longer paths reach other routes. */
	readonly wholePath?: string;
}

const label = /^[a-z0-9_](?:[a-z0-9_-]{0,61}[a-z0-9_])?$/;
const segment = /^[\w.~@:+=-]+$/;

/** Reads one address of the label `ROUTE`. Error: `ROUTE_INVALID`. */
export function parseRouteAddress(text: string): RouteAddress {
	const [, given = "https", rest = ""] = /^(?:([a-z][a-z0-9+.-]*):\/\/)?(.*)$/is.exec(text.trim()) ?? [];
	const scheme = given.toLowerCase();
	if (scheme === "tcp") {
		const [, name, digits = 0] = /^([^*:]+\.internal)?:(\d{1,5})$/i.exec(rest) ?? [];
		const port = Number(digits);
		if (port < 1 || port > 65_535) throw invalid(text, "write tcp://:PORT or tcp://NAME.internal:PORT");
		return { scheme, host: name === undefined ? "" : parseRouteHost(name, text), path: "", port };
	}
	if (scheme !== "https" && scheme !== "http" && scheme !== "tls") {
		throw invalid(text, "it must begin with a host name, http://, https://, tcp:// or tls://");
	}
	const [ca = "", ...segments] = rest.split("/");
	const host = ca.replace(scheme === "http" ? /:80$/ : /:443$/, "");
	const names = segments.filter((name) => name !== "");
	if (scheme === "tls" && names.length > 0) throw invalid(text, "tls:// has no path");
	if (names.some((name) => !segment.test(name) || name === "." || name === "..")) {
		throw invalid(text, "a path has only letters, digits and - _ . ~ @ : + =, and includes everything below it");
	}
	const path = names.map((name) => `/${name.toLowerCase()}`).join("");
	return { scheme, host: parseRouteHost(host, text), path, port: 0 };
}

/** Reads a host name, or a wildcard for one more label. Error: `ROUTE_INVALID`. */
export function parseRouteHost(host: string, whole = host): string {
	if (/:\d+$/.test(host)) throw invalid(whole, "leave the port away; the container's port is part of the label's name");
	const isWildcard = host.startsWith("*.");
	const name = (isWildcard ? host.slice(2) : host).replace(/\.$/, "");
	// The conversion would also decode escapes and drop line breaks.
	const ascii =
		/^[\p{L}\p{M}\p{N}._-]+$/u.test(name) && /\P{ASCII}/u.test(name) ? domainToASCII(name) : name.toLowerCase();
	if (ascii.length > 251 || !ascii.split(".").every((part) => label.test(part))) {
		throw invalid(whole, "its host name is not valid");
	}
	return isWildcard ? `*.${ascii}` : ascii;
}

/** Returns the address as users write it. */
export function routeAddressText({ scheme, host, path, port, wholePath = path }: RouteAddress): string {
	if (scheme === "tcp") return `tcp://${host}:${port}`;
	return scheme === "https" ? `${host}${wholePath}` : `${scheme}://${host}${wholePath}`;
}

/** Returns the wildcard that matches a host; undefined if the host is one, or has a single label. */
export function wildcardOf(host: string): string | undefined {
	const dot = host.indexOf(".");
	return dot < 0 || host.startsWith("*") ? undefined : `*${host.slice(dot)}`;
}

function invalid(text: string, reason: string): DiscoError {
	return new DiscoError("ROUTE_INVALID", `${quoteShort(text)} is not an address: ${reason}`);
}
