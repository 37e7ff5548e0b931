import { DiscoError } from "../../../lib/errors.ts";
import { requireArguments, simpleCommand } from "../../command.ts";

/**
 * The completion scripts, by shell. Each one runs `disco complete` with the words typed so far, and offers files if
 * that prints nothing. No script evaluates the output, because other people choose the names of services and keys. No
 * space is appended to a completion that ends with a slash, so that the user can continue with the rest of the key.
 */
const scripts: Readonly<Record<string, string>> = {
	bash: `_disco() {
	local found line=\${COMP_LINE:0:COMP_POINT}
	COMPREPLY=()
	while IFS= read -r found; do COMPREPLY+=("$found"); done < <(
		DISCO_LINE=\${line:-\${COMP_WORDS[*]:0:COMP_CWORD+1}} DISCO_WORD=\${2-\${COMP_WORDS[COMP_CWORD]}} "\${COMP_WORDS[0]}" complete -bash 2>/dev/null
	)
	if [[ \${COMPREPLY[0]-} == */ ]]; then compopt -o nospace 2>/dev/null; fi
	return 0
}
complete -o default -F _disco disco
`,
	zsh: `#compdef disco
_disco() {
	local -a found
	found=(\${(f)"$("\${words[1]}" complete -names -- "\${(@Q)words[2,CURRENT-1]}" "\${(Q)PREFIX}" 2>/dev/null)"})
	if (( ! \${#found} )); then _files; return; fi
	compadd -S '' -- \${(M)found:#*/}
	compadd -- \${found:#*/}
	return 0
}
# zsh runs this file as the function's first call if it finds it in fpath. With source, the function has to be registered.
if [[ \${funcstack[1]} == _disco ]]; then _disco "$@"; else compdef _disco disco; fi
`,
	fish: `function __disco_complete
	set -l begun (commandline -ct | string unescape)
	set -l found (disco complete -names -- (commandline -opc)[2..] "$begun" 2>/dev/null)
	if set -q found[1]
		printf '%s\\n' $found
	else
		__fish_complete_path (commandline -ct)
	end
end
complete -c disco -f -a '(__disco_complete)'
`,
};

export const completion = simpleCommand({
	usage: "SHELL",
	about: `Print a bash, zsh or fish script that completes disco's commands and options, and the names of services and keys. The Debian package
and install.sh already install the script.

  disco completion bash > /etc/bash_completion.d/disco
  disco completion zsh > "\${fpath[1]}/_disco"
  disco completion fish > ~/.config/fish/completions/disco.fish`,
	flags: {},
	async run({ rest }, io) {
		requireArguments(rest, 1, 1, "bash, zsh or fish");
		const shell = rest[0] ?? "";
		const script = Object.hasOwn(scripts, shell) ? scripts[shell] : undefined;
		if (script === undefined)
			throw new DiscoError("ARGUMENT_INVALID", `unsupported shell "${shell}"; expected bash, zsh or fish`);
		io.stdout(script);
		return 0;
	},
});
