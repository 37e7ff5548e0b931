import type { RouteOption } from "./option.ts";
import template from "./redirect.ctmpl";
import { wrongValue } from "./values.ts";

export const redirect: RouteOption<string> = {
	label: "REDIRECT",
	example: "/dav/",
	meaning: "[redirects](#redirects) to this path or URL",
	read(text) {
		if (/^(?:https?:\/\/[\w.:[\]-]+(?=\/|$)|(?=\/(?!\/)))[\w.~!$&'()*+,;=:@/?#%-]*$/i.test(text)) return text;
		throw wrongValue("a path such as /dav/, or a URL such as https://example.org");
	},
	// This changes access, because the instance may not expect the requests that should have been redirected.
	changesAccess: true,
	describe: (target) => `redirect to ${target}`,
	fields(target = "") {
		const [, origin = "", path = ""] = /^(\w+:\/\/[^/]+)?([^?#]*)/.exec(target) ?? [];
		return {
			Redirect: target,
			RedirectKeepsPath: origin !== "" && path === "",
			RedirectOrigin: origin.toLowerCase(),
			RedirectPath: origin !== "" && path === "" ? "/" : path,
		};
	},
	template,
};
