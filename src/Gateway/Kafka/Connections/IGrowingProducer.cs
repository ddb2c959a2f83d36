namespace Baton.Gateway.Kafka.Connections;

/// <summary>A producer that is spread over broker ids, as all its connections to this gateway share it.</summary>
internal interface IGrowingProducer
{
    /// <summary>Whether it is shown more than the usual number of ids.</summary>
    public bool SeesMoreIds { get; }

    /// <summary>One of its connections has closed, or now carries another producer id.</summary>
    public void Leave();
}
