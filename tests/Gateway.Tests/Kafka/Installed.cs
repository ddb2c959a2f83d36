namespace Baton.Gateway.Tests.Kafka;

/// <summary>Where Debian has the clients that <c>tests/kafka-clients.sh</c> installs.</summary>
internal static class Installed
{
    public const string Kcat = "/usr/bin/kcat";
    public const string Python = "/usr/bin/python3";
    public const string PythonPackage = "/usr/lib/python3/dist-packages/kafka";
}

/// <summary>A fact for machines on which all of these files are.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class InstalledFactAttribute : FactAttribute
{
    public InstalledFactAttribute(params string[] files) =>
        Skip = Array.Find(files, f => !Path.Exists(f)) is { } missing ? $"{missing} is not installed." : null;
}
