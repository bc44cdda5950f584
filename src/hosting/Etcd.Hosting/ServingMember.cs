using System.Net;
using Etcd.Api;
using Etcd.Foundation.Metrics;
using Etcd.Foundation.Threading;
using Etcd.Hosting.Health;
using Etcd.Server;

namespace Etcd.Hosting;

/// <summary>What <see cref="EtcdServer"/> knows of the last run that has served clients.</summary>
internal sealed record ServingMember(
    Member Member, Lifetime Lifetime, IReadOnlyList<EndPoint> ClientEndPoints, HealthMonitor Health, EtcdApi Api,
    (MetricRegistry Open, MetricRegistry ForRoot) Metrics);
