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
        // A shell without job control lets what it starts in the background ignore Ctrl-C, and that is inherited.
        string[] options = IgnoresInterrupt() ? ["--default-signal=INT"] : [];
        return ChildProcess.Start(new ChildProcessStart(
            "devhost",
            "env",
            [.. options, .. command],
            folder,
            new Dictionary<string, string>(environment, StringComparer.Ordinal) { ["ExitWhenStdinCloses"] = "true" }));
    }

    public static void Signal(ChildProcess process, string signal)
    {
        using var kill = System.Diagnostics.Process.Start("kill", [$"-{signal}", process.Id.ToString(CultureInfo.InvariantCulture)]);
        kill.WaitForExit();
    }

    /// <summary>Ids of a process's children, their children, and so on.</summary>
    public static IReadOnlyList<int> Descendants(int processId)
    {
        var parents = Directory.EnumerateDirectories("/proc")
            .Select(d => int.TryParse(Path.GetFileName(d), CultureInfo.InvariantCulture, out var id) ? (Id: id, Parent: ParentOf(id)) : (Id: 0, Parent: 0))
            .Where(p => p.Id > 0)
            .ToLookup(p => p.Parent, p => p.Id);
        var found = new List<int>();
        var next = new Queue<int>([processId]);
        while (next.TryDequeue(out var id))
        {
            foreach (var child in parents[id])
            {
                found.Add(child);
                next.Enqueue(child);
            }
        }

        return found;
    }

    public static bool IsAlive(int processId) => ParentOf(processId) >= 0;

    private static bool IgnoresInterrupt()
    {
        var ignored = File.ReadLines("/proc/self/status").First(l => l.StartsWith("SigIgn:", StringComparison.Ordinal)).Split('\t')[1];
        return (ulong.Parse(ignored, NumberStyles.HexNumber, CultureInfo.InvariantCulture) & (1UL << (Interrupt - 1))) != 0;
    }

    private static int ParentOf(int processId)
    {
        try
        {
            // "pid (name) state ppid …"; the name may hold spaces and parentheses. Z and X are dead already.
            var stat = File.ReadAllText($"/proc/{processId}/stat");
            var fields = stat[(stat.LastIndexOf(')') + 2)..].Split(' ');
            return fields[0] is "Z" or "X" ? -1 : int.Parse(fields[1], CultureInfo.InvariantCulture);
        }
        catch (IOException)
        {
            return -1;
        }
    }

    private static string Assembly() =>
        typeof(ChildProcess).Assembly.GetCustomAttributes<AssemblyMetadataAttribute>().Single(a => a.Key == "DevHostAssembly").Value!;
}
