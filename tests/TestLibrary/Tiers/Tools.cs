using System.Reflection;
using System.Runtime.InteropServices;

namespace Baton.TestLibrary;

/// <summary>What a test needs, and a machine may lack. No test downloads it.</summary>
public enum Tool
{
    Bicep,
    Chromium,
    FullDevice,
    Java,
    KafkaPython,
    Kcat,
    Kubernetes,
    Linux,
    Namespaces,
    NewPicture,
    Promtool,
    PublishedApp,
    Tmpfs,
    Unix,
}

/// <summary>Where a tool is missing, the test is skipped with the way to get it.</summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Method)]
public sealed class NeedsAttribute(params Tool[] tools) : Attribute
{
    public Tool[] Tools => tools;

    /// <summary>Why the test is skipped here; null where it runs.</summary>
    internal static string? SkipReasonOf(Type type, MethodInfo method) =>
        type.GetCustomAttributes<NeedsAttribute>().Concat(method.GetCustomAttributes<NeedsAttribute>())
            .SelectMany(need => need.Tools)
            .Select(TestLibrary.Tools.Missing)
            .FirstOrDefault(reason => reason is not null);
}

/// <summary>Finds the tools. A variable that names a wrong program fails its tests.</summary>
internal static class Tools
{
    public const string Kcat = "/usr/bin/kcat", Python = "/usr/bin/python3";

    private static readonly string[] ChromiumPrograms = ["chromium", "chromium-browser", "google-chrome", "google-chrome-stable"];
    private static readonly string[] KubernetesPrograms =
        ["etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler", "kubectl"];

    private static readonly Lazy<bool> HasNamespaces = new(() => OperatingSystem.IsLinux()
        && SmallFileSystem.Run("unshare", "--map-root-user", "--mount", "mount", "--bind", "/dev/null", "/etc/hosts") is null);

    public static string? Chromium =>
        Variable("BATON_CHROMIUM") ?? ChromiumPrograms.Select(OnPath).FirstOrDefault(file => file is not null);

    public static string? Promtool => Variable("BATON_PROMTOOL") ?? OnPath("promtool");

    public static string? KafkaJars => Variable("BATON_KAFKA_JARS");

    public static string? PublishedApp => Variable("BATON_PUBLISHED_APP");

    public static string? Kubernetes(string program) =>
        Variable("BATON_KUBERNETES") is { } folder ? Path.Combine(folder, program) : OnPath(program);

    public static bool Has(Tool tool) => Missing(tool) is null;

    /// <summary>Why the tool's tests are skipped; null where they run.</summary>
    public static string? Missing(Tool tool) => tool switch
    {
        Tool.Bicep when !OperatingSystem.IsLinux() || RuntimeInformation.ProcessArchitecture != Architecture.X64 =>
            "The Bicep compiler is restored on Linux x64 only.",
        Tool.Chromium when Chromium is null => "There is no Chromium on the PATH. Install one, or give its path in BATON_CHROMIUM.",
        Tool.FullDevice when !File.Exists("/dev/full") => "This system has no /dev/full.",
        Tool.Java when !Directory.Exists(KafkaJars) || !Directory.EnumerateFiles(KafkaJars, "kafka-clients-*.jar").Any() =>
            "BATON_KAFKA_JARS names no folder with kafka-clients-*.jar: tests/kafka-clients.sh fetches one.",
        Tool.KafkaPython when !Path.Exists("/usr/lib/python3/dist-packages/kafka") => "Debian's python3-kafka is not installed.",
        Tool.Kcat when !Path.Exists(Kcat) => $"{Kcat} is not installed.",
        Tool.Kubernetes when KubernetesPrograms.Any(program => Kubernetes(program) is null) =>
            "Install conda-forge's kubernetes-server, kubernetes-client and etcd, and give their folder in BATON_KUBERNETES.",
        Tool.Linux when !OperatingSystem.IsLinux() => "It needs what only Linux has: /proc, or OpenSSL as the system's TLS library.",
        Tool.Namespaces when !HasNamespaces.Value => "`unshare --map-root-user --mount` does not work here.",
        Tool.NewPicture when Variable("BATON_PICTURE") is null => "BATON_PICTURE=new replaces the manual's picture.",
        Tool.Promtool when Promtool is null => "There is no promtool on the PATH. Install Prometheus, or give its path in BATON_PROMTOOL.",
        Tool.PublishedApp when PublishedApp is null => "Install Core Tools, and give the published function app in BATON_PUBLISHED_APP.",
        Tool.Tmpfs => SmallFileSystem.SkipReason,
        Tool.Unix when OperatingSystem.IsWindows() => "It needs Unix for signals, sh, file modes, symbolic links or moving open files.",
        _ => null,
    };

    /// <summary>The file that a shell with this <c>PATH</c> would start.</summary>
    public static string? OnPath(string program, string path) => path.Split(Path.PathSeparator, StringSplitOptions.RemoveEmptyEntries)
        .Select(folder => Path.Combine(folder, OperatingSystem.IsWindows() ? $"{program}.exe" : program))
        .FirstOrDefault(File.Exists);

    private static string? Variable(string name) => Environment.GetEnvironmentVariable(name) is { Length: > 0 } value ? value : null;

    private static string? OnPath(string program) => OnPath(program, Variable("PATH") ?? "");
}
