import { signal } from "@preact/signals";
import { useEffect } from "preact/hooks";
import { ask } from "../api/request.ts";
import { linkTo, open, place } from "../router.ts";

const known = signal<readonly string[]>([]);

/** Shows the current datacenter, or a menu if there are several. */
export function Datacenter() {
	const { datacenter, section } = place.value;

	const read = async () => {
		try {
			known.value = (await ask<readonly string[]>("v1/catalog/datacenters", AbortSignal.timeout(10_000))).value;
		} catch {
			// Keep showing the datacenter from the URL. The list is read again when the menu is used.
		}
	};
	useEffect(() => void read(), []);

	const all = [...new Set([...known.value, datacenter])];
	if (all.length === 1) return <span class="quiet place">{datacenter}</span>;

	return (
		<select
			class="place"
			aria-label="Datacenter"
			value={datacenter}
			onFocus={() => void read()}
			onChange={({ currentTarget }) => open(linkTo(section, [], currentTarget.value))}
		>
			{all.map((name) => (
				<option key={name}>{name}</option>
			))}
		</select>
	);
}
