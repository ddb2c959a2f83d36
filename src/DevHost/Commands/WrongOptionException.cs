using Baton.Core.Runtime.Settings;
using Baton.DevHost.Azurite;
using Baton.DevHost.Clusters;

namespace Baton.DevHost.Commands;

/// <summary>
/// An option has a value that nothing can be started with. The message is one line with its name, its value and the fix.
/// </summary>
internal sealed class WrongOptionException(string option, string value, string fix) : Exception(SettingText.Line(option, value, fix))
{
    /// <summary>What DevHost ends with then, as all programs do whose settings are wrong.</summary>
    public const int ExitCode = 2;

    /// <summary>What it ends with where this machine lacks what it needs, or another program has it.</summary>
    private const int NotStartedExitCode = 1;

    /// <summary>
    /// Runs a command; an option that is wrong, or names what another program has, ends it with a line on standard error. So does a
    /// missing Node.js.
    /// </summary>
    public static async Task<int> ToldAsync(Func<Task<int>> command)
    {
        try
        {
            return await command();
        }
        catch (Exception e) when (e is WrongOptionException or PortInUseException or DataFolderInUseException or MissingNodeException)
        {
            await Console.Error.WriteLineAsync(e.Message);
            return e is WrongOptionException ? ExitCode : NotStartedExitCode;
        }
    }
}
