using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Baton.TestLibrary;

/// <summary>
/// Makes Confluent.Kafka load librdkafka from its own package. Its first choice needs libsasl2.so.3, which Debian lacks. The runtime would
/// then take the system's librdkafka.so, of any version, before Confluent.Kafka tries its self-contained second choice.
/// </summary>
internal static class BundledLibrdkafka
{
    [ModuleInitializer]
    [SuppressMessage("Usage", "CA2255", Justification = "It must run before the first client is built, whichever test builds it.")]
    internal static void Use()
    {
        // Not every program that loads this assembly has the package.
        if (OperatingSystem.IsLinux() && File.Exists(Path.Combine(AppContext.BaseDirectory, "Confluent.Kafka.dll")))
        {
            var platform = $"linux-{RuntimeInformation.ProcessArchitecture}".ToLowerInvariant();
            var folder = Path.Combine(AppContext.BaseDirectory, "runtimes", platform, "native");
            NativeLibrary.SetDllImportResolver(Assembly.Load("Confluent.Kafka"), (name, _, _) =>
                name.EndsWith("librdkafka", StringComparison.Ordinal) ? NativeLibrary.Load(Path.Combine(folder, $"{name}.so")) : 0);
        }
    }
}
