import type { RouteOption } from "./option.ts";
import template from "./redirect.ctmpl";
import { invalidValue } from "./values.ts";

export const redirect: RouteOption<string> = {
	label: "REDIRECT",
	example: "/dav/",
	meaning: "[redirects](#redirects) to this path or URL",
	read(text) {
		// Accepts an HTTP or HTTPS URL, or a path that begins with a single slash.
		if (/^(?:https?:\/\/[\w.:[\]-]+(?=\/|$)|(?=\/(?!\/)))[\w.~!$&'()*+,;=:@/?#%-]*$/i.test(text)) return text;
		throw invalidValue("a path such as /dav/, or a URL such as https://example.org");
	},
	// This option counts as changing access, because the instance may not expect the requests that should have been
	// redirected.
	changesAccess: true,
	describe: (target) => `redirect to ${target}`,
	fields(target = "") {
		const [, origin = "", path = ""] = /^(\w+:\/\/[^/]+)?([^?#]*)/.exec(target) ?? [];
		// A URL without a path keeps the path of the request.
		const isOriginOnly = origin !== "" && path === "";

		return {
			Redirect: target,
			RedirectKeepsPath: isOriginOnly,
			RedirectOrigin: origin.toLowerCase(),
			RedirectPath: isOriginOnly ? "/" : path,
		};
	},
	template,
};
