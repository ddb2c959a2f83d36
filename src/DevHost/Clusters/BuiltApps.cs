using System.Reflection;
using System.Runtime.InteropServices;

namespace Baton.DevHost.Clusters;

/// <summary>
/// The programs that DevHost starts. The build writes into the assembly where it put them, so that the paths hold for <c>dotnet run</c>
/// and for tests alike. An installed tool has all of them in its own folder.
/// </summary>
internal static class BuiltApps
{
    // Part of every tool's package, and of nothing else.
    private const string ToolMark = "DotnetToolSettings.xml";

    /// <summary>The folder of the installed tool that this process runs from; null where it runs from a build.</summary>
    public static string? ToolFolder { get; } =
        File.Exists(Path.Combine(AppContext.BaseDirectory, ToolMark)) ? AppContext.BaseDirectory : null;

    /// <summary>The function app, with host.json beside it.</summary>
    public static string FunctionApp => Existing("FunctionApp");

    /// <summary>The node.</summary>
    public static string Node => Existing("NodeAssembly");

    /// <summary>The gateway.</summary>
    public static string Gateway => Existing("GatewayAssembly");

    /// <summary>DevHost itself, started again for each control plane's host.</summary>
    public static string DevHost => Existing("DevHostAssembly");

    /// <summary>The <c>dotnet</c> whose runtime this process has, for the children: it need not be on the PATH.</summary>
    public static string Dotnet { get; } = Path.GetFullPath(
        Path.Combine(RuntimeEnvironment.GetRuntimeDirectory(), "../../..", OperatingSystem.IsWindows() ? "dotnet.exe" : "dotnet"));

    /// <summary>A path that the build wrote into this assembly.</summary>
    public static string Built(string name) =>
        typeof(BuiltApps).Assembly.GetCustomAttributes<AssemblyMetadataAttribute>().Single(a => a.Key == name).Value!;

    private static string Existing(string name)
    {
        var built = Built(name);

        // The package may have been built on Windows.
        var path = ToolFolder is null ? built : Path.Combine(ToolFolder, Path.GetFileName(built.Replace('\\', '/')));
        return File.Exists(path)
            ? path
            : throw new InvalidOperationException($"{path} does not exist. Build it first: dotnet build Functions.sln");
    }
}
