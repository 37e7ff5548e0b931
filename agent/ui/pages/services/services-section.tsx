import { currentPage } from "../../router.ts";
import { ServicePage } from "./service.tsx";
import { ServicesPage } from "./services.tsx";

/** The list of services, or one service. */
export function ServicesSection() {
	const { name, path } = currentPage.value;
	// These paths come from Consul's UI: `web/instances`, and `web/instances/NODE/ID/health-checks` for one instance.
	const [, tab, node = "", id = ""] = path;
	const instance = tab === "instances" && id !== "" ? `${node}\t${id}` : "";
	return name === "" ? <ServicesPage /> : <ServicePage name={name} instance={instance} />;
}
