import { signal } from "@preact/signals";
import { useEffect } from "preact/hooks";
import { fetchJson } from "../api/request.ts";
import { currentPage, linkTo, navigate } from "../router.ts";

const knownDatacenters = signal<readonly string[]>([]);

/** Shows the current datacenter, or a menu if there are several. */
export function Datacenter() {
	const { datacenter, section } = currentPage.value;

	const loadDatacenters = async () => {
		try {
			knownDatacenters.value = (
				await fetchJson<readonly string[]>("v1/catalog/datacenters", AbortSignal.timeout(10_000))
			).value;
		} catch {
			// Keep showing the datacenter from the URL. The list is read again when the menu is used.
		}
	};
	useEffect(() => void loadDatacenters(), []);

	const datacenters = [...new Set([...knownDatacenters.value, datacenter])];
	if (datacenters.length === 1) return <span class="quiet place">{datacenter}</span>;

	return (
		<select
			class="place"
			aria-label="Datacenter"
			value={datacenter}
			onFocus={() => void loadDatacenters()}
			onChange={({ currentTarget }) => navigate(linkTo(section, [], currentTarget.value))}
		>
			{datacenters.map((name) => (
				<option key={name}>{name}</option>
			))}
		</select>
	);
}
