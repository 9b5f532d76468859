//! The report's charts.

use std::time::Duration;

use super::{ScaleReport, USUAL_GAP, feeds_name, ms, real_start};
use crate::scale::memory::Growth;
use crate::scale::plot::{Axis, Plot, Scale, Series};
use crate::scale::{Cost, Times};

impl ScaleReport<'_> {
    /// The charts, by name.
    pub(super) fn plots(&self) -> Vec<(&'static str, Plot)> {
        vec![
            ("copies", self.copies()),
            ("bytes", self.bytes()),
            ("time", self.time()),
            ("memory", self.held()),
        ]
    }

    /// One value per cluster size, for the real initial state.
    fn by_size(&self, feeds: &str, dying: bool, value: impl Fn(&Cost) -> f64) -> Vec<(f64, f64)> {
        let wanted = |cost: &&Cost| {
            let setting = &cost.setting;
            feeds_name(setting.feeds) == feeds
                && (setting.churn > 0) == dying
                && setting.gap == USUAL_GAP
                && setting.start == real_start(setting.servers, setting.feeds)
        };
        let point = |cost: &Cost| (cost.setting.servers as f64, value(cost));
        self.costs.iter().filter(wanted).map(point).collect()
    }

    pub(super) fn sizes(&self) -> Axis {
        let mut marks: Vec<f64> = self.costs.iter().map(|c| c.setting.servers as f64).collect();
        marks.sort_by(f64::total_cmp);
        marks.dedup();
        Axis { title: "servers".into(), scale: Scale::Logarithmic, marks }
    }

    fn copies(&self) -> Plot {
        let copies = |cost: &Cost| cost.per_event(cost.traffic.copies);
        let mut series: Vec<Series> = ["all", "2", "1"]
            .into_iter()
            .map(|feeds| line(&format!("feeds {feeds}"), self.by_size(feeds, false, copies)))
            .collect();
        let least = self.sizes().marks.into_iter().map(|n| (n, n - 1.0)).collect();
        series.push(Series { name: "N-1".into(), points: least, dashed: true });
        Plot {
            title: "Copies of an event".into(),
            x: self.sizes(),
            y: logarithmic("copies"),
            series,
        }
    }

    fn bytes(&self) -> Plot {
        let of =
            |value: fn(&Cost) -> u64| self.by_size("2", false, |cost| cost.per_event(value(cost)));
        Plot {
            title: "Bytes between servers for an event, feeds 2".into(),
            x: self.sizes(),
            y: logarithmic("bytes"),
            series: vec![
                line("all", of(|cost| cost.traffic.all.bytes)),
                line("payload", of(|cost| cost.traffic.events.bytes)),
                line("Have", of(|cost| cost.traffic.have.bytes)),
            ],
        }
    }

    fn time(&self) -> Plot {
        let at = |dying: bool, time: fn(&Times) -> Duration| {
            self.by_size("2", dying, |cost| ms(time(&cost.times)))
        };
        Plot {
            title: "From being said to being on all disks, feeds 2".into(),
            x: self.sizes(),
            y: logarithmic("milliseconds"),
            series: vec![
                line("calm, median", at(false, |times| times.median)),
                line("calm, most", at(false, |times| times.most)),
                line("dying, median", at(true, |times| times.median)),
                line("dying, 99 %", at(true, |times| times.ninety_nine)),
                line("dying, most", at(true, |times| times.most)),
            ],
        }
    }

    fn held(&self) -> Plot {
        let points = |growth: &Growth| {
            growth.points.iter().map(|(n, bytes)| (*n as f64, *bytes as f64 / 1e6)).collect()
        };
        let series =
            self.growths.iter().map(|g| line(&format!("{} servers", g.servers), points(g)));
        let axis =
            |title: &str| Axis { title: title.into(), scale: Scale::Linear, marks: Vec::new() };
        Plot {
            title: "What one server holds in memory".into(),
            x: axis("events"),
            y: axis("MB"),
            series: series.collect(),
        }
    }
}

fn line(name: &str, points: Vec<(f64, f64)>) -> Series {
    Series { name: name.into(), points, dashed: false }
}

fn logarithmic(title: &str) -> Axis {
    Axis { title: title.into(), scale: Scale::Logarithmic, marks: Vec::new() }
}
