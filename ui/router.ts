import { computed, signal } from "@preact/signals";
import { isDotSegment } from "./api/key-names.ts";
import { root, settings } from "./settings.ts";
import { withDatacenter } from "./short-paths.ts";

/** The page that the URL refers to. Paths match those of Consul's UI: `/ui/DATACENTER/services/NAME`. */
export interface PageLocation {
	readonly datacenter: string;
	/** Empty for the start page. */
	readonly section: string;
	/** The name of a service or node; empty for a list. */
	readonly name: string;
	/** The decoded path segments after the section. The first one equals `name`. */
	readonly path: readonly string[];
}

const baseUrl = new URL(settings.contentPath.slice(1), root);

const currentUrl = signal(location.href);

/** The number of navigations since the page was loaded. */
export const navigationCount = signal(0);

export const currentPage = computed((): PageLocation => {
	const parts = new URL(currentUrl.value).pathname.slice(baseUrl.pathname.length).split("/").map(decodeSegment);
	const [datacenter = "", section = "", ...path] = parts;
	return { datacenter: datacenter || settings.datacenter, section, name: path[0] ?? "", path };
});

/**
 * Returns the URL of a section, or of a page within it. `path` is the name of a service or node, or a list of path
 * segments.
 */
export function linkTo(
	section: string,
	path: string | readonly string[] = [],
	datacenter = currentPage.value.datacenter,
): string {
	const names = typeof path === "string" ? [path] : path;
	return new URL([datacenter, section, ...names].map(encodeSegment).join("/"), baseUrl).href;
}

export function navigate(url: string): void {
	history.pushState(null, "", url);
	currentUrl.value = location.href;
	navigationCount.value += 1;
	scrollTo(0, 0);
}

/** Returns a query parameter, such as the filter of a list. */
export function getParameter(name: string): string {
	return new URL(currentUrl.value).searchParams.get(name) ?? "";
}

/** Sets a query parameter. An empty value removes it. */
export function setParameter(name: string, value: string): void {
	const url = new URL(location.href);
	if (value === "") url.searchParams.delete(name);
	else url.searchParams.set(name, value);

	history.replaceState(null, "", url);
	currentUrl.value = url.href;
}

/** Adds the agent's datacenter to a URL that was typed without one, such as `/ui/routes`. */
export function addDatacenterToUrl(sections: readonly string[]): void {
	const url = new URL(location.href);
	const path = url.pathname.slice(baseUrl.pathname.length);
	const fullPath = withDatacenter(path, settings.datacenter, sections);
	if (fullPath === path) return;

	url.pathname = baseUrl.pathname + fullPath;
	history.replaceState(null, "", url);
	currentUrl.value = url.href;
}

/** Handles links between pages and the browser's back button without reloading. */
export function interceptLinks(): void {
	addEventListener("popstate", () => {
		currentUrl.value = location.href;
		navigationCount.value += 1;
	});

	document.addEventListener("click", (event) => {
		const isPlainLeftClick = event.button === 0 && !(event.ctrlKey || event.metaKey || event.shiftKey || event.altKey);
		const link = event.target instanceof Element ? event.target.closest("a") : null;
		if (!isPlainLeftClick || event.defaultPrevented || link === null || !link.href.startsWith(baseUrl.href)) return;

		event.preventDefault();
		navigate(link.href);
	});
}

/** The names `.` and `..` get an equals sign, which is percent-encoded in all other names. */
function encodeSegment(name: string): string {
	return isDotSegment(name) ? `=${name}` : encodeURIComponent(name);
}

/** Decodes a path segment. Returns it unchanged if its percent-encoding is invalid. */
function decodeSegment(part: string): string {
	if (/^=\.\.?$/.test(part)) return part.slice(1);
	try {
		return decodeURIComponent(part);
	} catch {
		return part;
	}
}
