import type { RouteOption } from "./option.ts";
import { invalidValue, parseList } from "./values.ts";

/** Records the settings from Traefik's static configuration that determine how its container labels are interpreted. */
export const traefik: RouteOption<readonly string[]> = {
	label: "TRAEFIK",
	example: "tls,explicit",
	meaning:
		"is written by [the import](../migration/traefik-import.md). With `tls`, routers without entry points also serve HTTPS. With `explicit`, containers need `traefik.enable`",
	read(text) {
		const settings = parseList(text.toLowerCase());
		if (settings.some((setting) => setting !== "tls" && setting !== "explicit"))
			throw invalidValue("tls, explicit or both");
		return settings;
	},
};
