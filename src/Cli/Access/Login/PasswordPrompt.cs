using System.Text;
using Baton.Cli.Runtime.Text;
using Spectre.Console;

namespace Baton.Cli.Access.Login;

/// <summary>Reads a password from the keyboard without an echo, or else the first line of standard input.</summary>
internal static class PasswordPrompt
{
    /// <exception cref="CannotLookException">None was given.</exception>
    public static async Task<string> ReadAsync(string user, CancellationToken ct)
    {
        var password = Machine.HasKeyboard ? await AskAsync(user, ct) : await ReadLineAsync(ct);
        return password.Length > 0 ? password : throw new CannotLookException(
            "No password was given.", $"Type it at the prompt, pipe it to standard input, or set {SavedPasswords.Variable}.");
    }

    private static Task<string> AskAsync(string user, CancellationToken ct)
    {
        var settings = new AnsiConsoleSettings { Out = new AnsiConsoleOutput(Machine.Error) };
        var console = AnsiConsole.Create(settings);
        console.Profile.Capabilities.Interactive = true;
        return new TextPrompt<string>($"Password of {Printable.Cell(user)}:").Secret(mask: null).AllowEmpty().ShowAsync(console, ct);
    }

    private static async Task<string> ReadLineAsync(CancellationToken ct) =>
        Encoding.UTF8.GetString(await Task.Run(() => Machine.Answers.Read().FirstOrDefault(), ct).WaitAsync(ct) ?? []);
}
