namespace Baton.Kafka.Messages;

/// <summary>A field is in versions from this one on; before, it has its default.</summary>
[AttributeUsage(AttributeTargets.Parameter)]
internal sealed class SinceAttribute(short version) : Attribute
{
    public short Version => version;
}

/// <summary>A field is in versions up to this one.</summary>
[AttributeUsage(AttributeTargets.Parameter)]
internal sealed class UntilAttribute(short version) : Attribute
{
    public short Version => version;
}

/// <summary>A field may be null in versions from this one on; before, empty stands for it.</summary>
[AttributeUsage(AttributeTargets.Parameter)]
internal sealed class NullSinceAttribute(short version) : Attribute
{
    public short Version => version;
}

/// <summary>A tagged field: it is sent in flexible versions only, and only if it differs from its default. Declare them by tag.</summary>
[AttributeUsage(AttributeTargets.Parameter)]
internal sealed class TagAttribute(int tag) : Attribute
{
    public int Tag => tag;
}
