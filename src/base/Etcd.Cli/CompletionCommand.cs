
namespace Etcd.Cli;

/// <summary><c>completion</c>: shell scripts that ask this program, through the hidden <c>__complete</c>, what may come next.</summary>
public static class CompletionCommand
{
    private const string Ask = "__complete";

    private static readonly string[] s_shells = ["bash", "zsh", "fish", "powershell"];

    public static Command<TRun>[] All<TRun>(Command<TRun> root, CommandGroup? group = null)
        where TRun : CommandRun =>
    [
        new Command<TRun>
        {
            Use = "completion [bash|zsh|fish|powershell]",
            Short = "Generate completion script",
            Long = $$"""
                Prints a completion script for your shell.

                Bash:        source <({{root.Name}} completion bash)
                Zsh:         {{root.Name}} completion zsh > "${fpath[1]}/_{{root.Name}}"
                Fish:        {{root.Name}} completion fish | source
                PowerShell:  {{root.Name}} completion powershell | Out-String | Invoke-Expression
                """,
            Group = group,
            CheckArguments = arguments => Check(root.Name, arguments),
            Run = run =>
            {
                run.Terminal.Out.Write(Script(root.Name, run.Arguments[0]));
                return Task.CompletedTask;
            },
        },
        new Command<TRun>
        {
            Use = Ask,
            Short = "",
            IsHidden = true,
            Run = run =>
            {
                foreach (string candidate in Candidates(root, run.Arguments))
                    run.Terminal.Out.WriteLine(candidate);
                return Task.CompletedTask;
            },
        },
    ];

    private static string? Check(string program, IReadOnlyList<string> arguments)
    {
        if (arguments.Count != 1)
            return $"accepts 1 arg(s), received {arguments.Count}";
        return s_shells.Contains(arguments[0]) ? null : $"invalid argument \"{arguments[0]}\" for \"{program} completion\"";
    }

    /// <summary>What may stand in place of the last word.</summary>
    private static IEnumerable<string> Candidates<TRun>(Command<TRun> root, IReadOnlyList<string> words)
        where TRun : CommandRun
    {
        if (words.Count == 0)
            return [];
        string begun = words[^1];
        (Command<TRun> command, _) = CommandLine.Find(root, [.. words.SkipLast(1)]);
        IEnumerable<string> candidates = begun.StartsWith('-')
            ? command.AllFlags().All.Select(flag => "--" + flag.Name)
            : words.Count > 1 && words[^2] is "-w" or "--write-out" ? ["fields", "json", "protobuf", "simple", "table"]
            : command.Name == "completion" ? s_shells
            : command.Children.Where(child => !child.IsHidden).Select(child => child.Name);
        return candidates.Where(candidate => candidate.StartsWith(begun, StringComparison.Ordinal));
    }

    // The "--" keeps words that look like flags from being taken for flags of __complete.
    private static string Script(string program, string shell) => shell switch
    {
        "bash" => $$"""
            # bash completion for {{program}}
            __{{program}}_complete() {
                local words=("${COMP_WORDS[@]:1:COMP_CWORD}")
                local IFS=$'\n'
                COMPREPLY=($("${COMP_WORDS[0]}" {{Ask}} -- "${words[@]}" 2>/dev/null))
            }
            complete -o default -F __{{program}}_complete {{program}}

            """,
        "zsh" => $$"""
            #compdef {{program}}
            # zsh completion for {{program}}
            _{{program}}() {
                local -a candidates
                candidates=("${(@f)$(${words[1]} {{Ask}} -- "${(@)words[2,CURRENT]}" 2>/dev/null)}")
                if [[ -n "${candidates[1]}" ]]; then
                    compadd -a candidates
                else
                    _files
                fi
            }
            compdef _{{program}} {{program}}

            """,
        "fish" => $$"""
            # fish completion for {{program}}
            function __{{program}}_complete
                set -l words (commandline -opc) (commandline -ct)
                {{program}} {{Ask}} -- $words[2..-1] 2>/dev/null
            end
            complete -c {{program}} -a '(__{{program}}_complete)'

            """,
        _ => $$"""
            # powershell completion for {{program}}
            Register-ArgumentCompleter -Native -CommandName {{program}} -ScriptBlock {
                param($wordToComplete, $commandAst, $cursorPosition)
                $words = @($commandAst.CommandElements | Select-Object -Skip 1 | ForEach-Object { "$_" })
                if ($wordToComplete -eq '') { $words += '""' }
                {{program}} {{Ask}} -- @words 2>$null | ForEach-Object {
                    [System.Management.Automation.CompletionResult]::new($_, $_, 'ParameterValue', $_)
                }
            }

            """,
    };
}
