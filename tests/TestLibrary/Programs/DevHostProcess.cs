using System.Globalization;
using System.Reflection;
using Baton.DevHost.Processes;

namespace Baton.TestLibrary.Programs;

/// <summary>DevHost as a user starts it.</summary>
internal static class DevHostProcess
{
    private const int Interrupt = 2;

    public static ChildProcess Start(params string[] arguments) => StartWith(new(StringComparer.Ordinal), arguments);

    public static ChildProcess StartWith(Dictionary<string, string> environment, params string[] arguments) =>
        StartProgram(["dotnet", Assembly(), .. arguments], folder: null, environment);

    /// <summary>Starts a program that Ctrl-C stops, and that ends with this process.</summary>
    /// <param name="command">What is typed: <c>NAME=value</c> may stand before the program.</param>
    /// <param name="folder">Where; null for this process's own folder.</param>
    /// <param name="environment">Set on top of the inherited one. Its <c>PATH</c> is where the program is looked for.</param>
    public static ChildProcess StartProgram(string[] command, string? folder, Dictionary<string, string> environment)
    {
        var variables = new Dictionary<string, string>(environment, StringComparer.Ordinal) { ["ExitWhenStdinCloses"] = "true" };
        for (; command[0].Split('=', 2) is [var name, var value] && !Path.IsPathRooted(name); command = command[1..])
        {
            variables[name] = value;
        }

        var program = variables.TryGetValue("PATH", out var path) && !Path.IsPathRooted(command[0])
            ? Tools.OnPath(command[0], path) ?? throw new InvalidOperationException($"There is no {command[0]} in {path}.")
            : command[0];

        // A shell without job control lets what it starts in the background ignore Ctrl-C, and that is inherited.
        return ChildProcess.Start(IgnoresInterrupt()
            ? new ChildProcessStart("devhost", "env", ["--default-signal=INT", program, .. command[1..]], folder, variables)
            : new ChildProcessStart("devhost", program, command[1..], folder, variables));
    }

    // Only GNU's env can undo it.
    private static bool IgnoresInterrupt()
    {
        if (!OperatingSystem.IsLinux())
        {
            return false;
        }

        var ignored = File.ReadLines("/proc/self/status").First(l => l.StartsWith("SigIgn:", StringComparison.Ordinal)).Split('\t')[1];
        return (ulong.Parse(ignored, NumberStyles.HexNumber, CultureInfo.InvariantCulture) & (1UL << (Interrupt - 1))) != 0;
    }

    private static string Assembly() =>
        typeof(ChildProcess).Assembly.GetCustomAttributes<AssemblyMetadataAttribute>().Single(a => a.Key == "DevHostAssembly").Value!;
}
