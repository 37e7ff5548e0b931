import type { Settings } from "../../../../registrator/mapping/labels/translation.ts";
import type { TraefikSetup } from "./setup.ts";
import { groupSettings } from "./tree.ts";

/** Returns the routers in the labels of Traefik's own container, in the same form as routers from a file. */
export function traefikContainerRouters({
	traefik,
}: TraefikSetup): readonly (readonly [name: string, settings: Settings])[] {
	const labels = new Map(
		Object.entries(traefik?.labels ?? {}).map(([key, value]) => [key.toLowerCase(), value.trim()]),
	);
	const ownServices = groupSettings(labels, "traefik.http.services");

	return [...groupSettings(labels, "traefik.http.routers")].map(([name, settings]) => {
		const given = (settings.get("service") ?? "").replace(/@docker$/, "");
		const qualified = given.includes("@") ? given : `${given}@docker`;
		const service = given === "" || ownServices.has(given.toLowerCase()) ? "api@internal" : qualified;
		return [name, new Map([...settings, ["service", service]])];
	});
}
