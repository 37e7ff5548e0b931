import { getAuthor, setAuthor } from "../../../api/keys.ts";
import { settings } from "../../../settings.ts";

/**
 * A field for the author name that is stored with the change. It is hidden if ACLs are enabled, because the token's
 * description is stored instead.
 */
export function Author() {
	if (settings.acls) return null;
	return (
		<label>
			Your name
			<input
				autocomplete="name"
				defaultValue={getAuthor()}
				onInput={({ currentTarget }) => setAuthor(currentTarget.value)}
			/>
		</label>
	);
}
