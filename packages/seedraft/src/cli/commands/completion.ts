/** `seedraft completion`: generates a shell completion script from the registered commands. */
import { Argument, type Command } from 'commander';
import { EXIT } from '../../../../support/src/index.ts';
import type { CliCommand } from '../command.ts';
import { out } from '../output.ts';

const SHELLS = { bash, zsh, fish };

export function addCompletion(program: CliCommand): void {
  program
    .command('completion')
    .description('Prints a shell completion script for commands and options.')
    .addArgument(new Argument('<shell>', 'your shell').choices(Object.keys(SHELLS)))
    .examples(
      ['completion bash >> ~/.bashrc', 'for each new shell; zsh: ~/.zshrc'],
      ['completion fish > ~/.config/fish/completions/seedraft.fish', 'the same for fish'],
    )
    .runs((shell: keyof typeof SHELLS) => {
      out(SHELLS[shell](completions(program)));
      return EXIT.pass;
    });
}

interface Completion {
  /** The command typed so far, such as `kv get`. Empty at the top level. */
  readonly after: string;
  readonly words: string;
}

/** Lists the completions of a command, subcommands first, so that the longest prefix matches. */
function completions(command: Command, after = ''): readonly Completion[] {
  const names = command.commands.map((one) => one.name());
  const flags = command.options.map(({ long }) => long);
  const below = command.commands.flatMap((one) =>
    completions(one, `${after} ${one.name()}`.trim()),
  );
  return [...below, { after, words: [...names, ...flags, '--help'].join(' ') }];
}

function bash(all: readonly Completion[]): string {
  const cases = all.map(
    ({ after, words }) => `    "${after && `${after} `}"*) words="${words}" ;;`,
  );
  return `_seedraft() {
  local word given= words=
  for word in "\${COMP_WORDS[@]:1:COMP_CWORD-1}"; do [[ $word = -* ]] || given+="$word "; done
  case "$given" in
${cases.join('\n')}
  esac
  COMPREPLY=($(compgen -W "$words" -- "\${COMP_WORDS[COMP_CWORD]}"))
}
complete -o default -F _seedraft seedraft`;
}

function zsh(all: readonly Completion[]): string {
  return `autoload -U +X compinit bashcompinit && compinit && bashcompinit\n${bash(all)}`;
}

function fish(all: readonly Completion[]): string {
  const cases = all.map(
    ({ after, words }) =>
      `    case '${after && `${after} `}*'\n      string split ' ' -- '${words}'`,
  );
  return `function __seedraft
  switch (string join ' ' -- (commandline -opc | string match -v -- '-*')[2..] '')
${cases.join('\n')}
  end
end
complete -c seedraft -a '(__seedraft)'`;
}
