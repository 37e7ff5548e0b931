import { currentPage } from "../../router.ts";
import { ServicePage } from "./service.tsx";
import { ServicesPage } from "./services.tsx";

/** The list of services, or one service. */
export function ServicesSection() {
	const { name, path } = currentPage.value;
	// Links from Consul's UI also work. `web/instances` opens the service, and `web/instances/NODE/ID/health-checks` also
	// expands that instance, whose key is its node and ID separated by a tab character.
	const [, tab, node = "", id = ""] = path;
	const instance = tab === "instances" && id !== "" ? `${node}\t${id}` : "";
	return name === "" ? <ServicesPage /> : <ServicePage name={name} instance={instance} />;
}
