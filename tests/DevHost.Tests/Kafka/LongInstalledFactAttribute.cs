using Baton.Testing;

namespace Baton.DevHost.Tests.Kafka;

/// <summary>Skipped like a <see cref="LongFactAttribute"/>, and where a client is not installed.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class LongInstalledFactAttribute : FactAttribute
{
    public LongInstalledFactAttribute(string path)
    {
        if (!Sampled.All)
        {
            Skip = LongFactAttribute.Reason;
        }
        else if (!Path.Exists(path))
        {
            Skip = $"{path} is not installed.";
        }
    }
}
