import { computed, signal } from "@preact/signals";
import { root, settings } from "./settings.ts";
import { withDatacenter } from "./short-paths.ts";

/** The page that the URL refers to. Paths match those of Consul's UI: `/ui/DATACENTER/services/NAME`. */
export interface Place {
	readonly datacenter: string;
	/** Empty for the start page. */
	readonly section: string;
	/** The name of a service or node; empty for a list. */
	readonly name: string;
	/** The decoded parts of the path after the section; the first one is the name. */
	readonly path: readonly string[];
}

const pages = new URL(settings.contentPath.slice(1), root);

const address = signal(location.href);

/** The number of navigations since the page was loaded. */
export const visits = signal(0);

export const place = computed((): Place => {
	const parts = new URL(address.value).pathname.slice(pages.pathname.length).split("/").map(decoded);
	const [datacenter = "", section = "", ...path] = parts;
	return { datacenter: datacenter || settings.datacenter, section, name: path[0] ?? "", path };
});

/** Returns the URL of a list, or of one service or node. `path` is its name, or several parts of the path. */
export function linkTo(
	section: string,
	path: string | readonly string[] = [],
	datacenter = place.value.datacenter,
): string {
	const names = typeof path === "string" ? [path] : path;
	return new URL([datacenter, section, ...names].map(encodeURIComponent).join("/"), pages).href;
}

export function open(url: string): void {
	history.pushState(null, "", url);
	address.value = location.href;
	visits.value += 1;
	scrollTo(0, 0);
}

/** Returns a query parameter, such as the filter of a list. */
export function parameter(name: string): string {
	return new URL(address.value).searchParams.get(name) ?? "";
}

/** Sets a query parameter. An empty value removes it. */
export function setParameter(name: string, value: string): void {
	const url = new URL(location.href);
	if (value === "") url.searchParams.delete(name);
	else url.searchParams.set(name, value);

	history.replaceState(null, "", url);
	address.value = url.href;
}

/** Adds the agent's datacenter to a URL that was typed without one, such as `/ui/routes`. */
export function completeAddress(sections: readonly string[]): void {
	const url = new URL(location.href);
	const path = url.pathname.slice(pages.pathname.length);
	const whole = withDatacenter(path, settings.datacenter, sections);
	if (whole === path) return;

	url.pathname = pages.pathname + whole;
	history.replaceState(null, "", url);
	address.value = url.href;
}

/** Handles links between pages and the browser's back button without reloading. */
export function followLinks(): void {
	addEventListener("popstate", () => {
		address.value = location.href;
		visits.value += 1;
	});

	document.addEventListener("click", (event) => {
		const isPlain = event.button === 0 && !(event.ctrlKey || event.metaKey || event.shiftKey || event.altKey);
		const link = event.target instanceof Element ? event.target.closest("a") : null;
		if (!isPlain || event.defaultPrevented || link === null || !link.href.startsWith(pages.href)) return;

		event.preventDefault();
		open(link.href);
	});
}

function decoded(part: string): string {
	try {
		return decodeURIComponent(part);
	} catch {
		return part;
	}
}
