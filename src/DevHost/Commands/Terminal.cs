using Spectre.Console;

namespace Baton.DevHost.Commands;

/// <summary>This process's output: colours where somebody watches, plain wide lines where it goes to a file.</summary>
internal static class Terminal
{
    private const int RedirectedWidth = 160;

    /// <summary>The console that every command prints to.</summary>
    public static IAnsiConsole Console { get; } = Create(System.Console.IsOutputRedirected);

    /// <summary>Prints a command to type, on one line: broken at the screen's edge it could not be pasted.</summary>
    public static void Command(string text) => Console.Profile.Out.Writer.WriteLine("  " + text);

    /// <summary>Prints what the user must not overlook.</summary>
    public static void Warn(string text) => Console.MarkupLine($"[yellow]{Markup.Escape(text)}[/]");

    private static IAnsiConsole Create(bool redirected)
    {
        var console = AnsiConsole.Create(new AnsiConsoleSettings
        {
            Ansi = redirected ? AnsiSupport.No : AnsiSupport.Detect,
            ColorSystem = redirected ? ColorSystemSupport.NoColors : ColorSystemSupport.Detect,
        });
        if (redirected)
        {
            console.Profile.Width = RedirectedWidth;

            // On Windows it would go by the console's code page.
            console.Profile.Capabilities.Unicode = true;
        }

        return console;
    }
}
