/**
 * Returns the texts to hide for the value of a secret key. If it is a JSON document, these include each string in it,
 * because a template uses them one by one, like the fields of a secret from Vault.
 */
export function secretTexts(value: string): readonly string[] {
	const texts = [value];
	if (!/^\s*[[{]/.test(value)) return texts;

	try {
		JSON.parse(value, (_, member: unknown) => {
			if (typeof member === "string") texts.push(member);
			return member;
		});
	} catch {
		// A password may begin with a bracket without being JSON, and then has no parts.
	}
	return texts;
}
