import type { RouteOption } from "./option.ts";
import { listOf, wrong } from "./values.ts";

/** The settings from Traefik's static configuration that determine what its labels mean. */
export const traefik: RouteOption<readonly string[]> = {
	label: "TRAEFIK",
	example: "tls,explicit",
	meaning:
		"is written by [the import](traefik-import.md). With `tls`, routers without entry points also serve HTTPS. With `explicit`, containers need `traefik.enable`",
	read(text) {
		const facts = listOf(text.toLowerCase());
		if (facts.some((fact) => fact !== "tls" && fact !== "explicit")) throw wrong("tls, explicit or both");
		return facts;
	},
};
