import type { Settings } from "../../../../registrator/mapping/labels/translation.ts";
import type { SetUp } from "./set-up.ts";
import { groupsOf } from "./tree.ts";

/** Returns the routers in the labels of Traefik's own container, in the same form as routers from a file. */
export function ownRouters({ traefik }: SetUp): readonly (readonly [name: string, settings: Settings])[] {
	const labels = new Map(
		Object.entries(traefik?.labels ?? {}).map(([key, value]) => [key.toLowerCase(), value.trim()]),
	);
	const ownServices = groupsOf(labels, "traefik.http.services");

	return [...groupsOf(labels, "traefik.http.routers")].map(([name, settings]) => {
		const given = (settings.get("service") ?? "").replace(/@docker$/, "");
		const other = given.includes("@") ? given : `${given}@docker`;
		const service = given === "" || ownServices.has(given.toLowerCase()) ? "api@internal" : other;
		return [name, new Map([...settings, ["service", service]])];
	});
}
